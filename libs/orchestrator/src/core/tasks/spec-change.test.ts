import { expect, test } from 'vitest';

import type { ServiceSpec, TaskSpec } from '@skep/model';

import { specChange } from './spec-change.ts';

const container = { image: 'db:1' };
const spec = (task: Partial<TaskSpec>): ServiceSpec => ({
  name: 'db',
  mode: { type: 'replicated', replicas: 1 },
  task: { container, ...task },
});

test.each<[string, Partial<TaskSpec>, string]>([
  ['nothing', {}, 'none'],
  ['the stop grace period', { container: { ...container, stopGracePeriodNs: 120e9 } }, 'in-place'],
  ['the stop signal', { container: { ...container, stopSignal: 'SIGINT' } }, 'in-place'],
  [
    'the pre-stop hook',
    { container: { ...container, hooks: { preStop: [{ command: ['sync'] }] } } },
    'in-place',
  ],
  [
    'the post-start hook',
    { container: { ...container, hooks: { postStart: [{ command: ['sync'] }] } } },
    'replace',
  ],
  ['the restart policy', { restart: { condition: 'on-failure' } }, 'in-place'],
  ['the placement', { placement: { constraints: ['node.role==worker'] } }, 'in-place'],
  ['the image', { container: { image: 'db:2' } }, 'replace'],
])('classifies a change of %s', (_name, change, expected) => {
  expect(specChange(spec({}), spec(change))).toBe(expected);
});
