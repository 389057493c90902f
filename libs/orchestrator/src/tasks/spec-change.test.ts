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
  ['more time to end', { container: { ...container, stopGracePeriodNs: 120e9 } }, 'in-place'],
  ['another signal to end by', { container: { ...container, stopSignal: 'SIGINT' } }, 'in-place'],
  [
    'what is run before the signal',
    { container: { ...container, hooks: { preStop: [{ command: ['sync'] }] } } },
    'in-place',
  ],
  [
    'what is run after the start',
    { container: { ...container, hooks: { postStart: [{ command: ['sync'] }] } } },
    'replace',
  ],
  ['the restart policy', { restart: { condition: 'on-failure' } }, 'in-place'],
  ['places', { placement: { constraints: ['node.role==worker'] } }, 'in-place'],
  ['the image', { container: { image: 'db:2' } }, 'replace'],
])('classifies a change of %s', (_name, change, expected) => {
  expect(specChange(spec({}), spec(change))).toBe(expected);
});
