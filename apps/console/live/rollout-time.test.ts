import { expect, test } from 'vitest';

import { effectiveUpdateConfig } from '@skep/model/defaults';

import { minPlanMs, minRolloutMs } from './rollout-time.ts';

const SECOND_NS = 1e9;

test.each([
  ['stop-first waits only for the last monitor period', 6, {}, 5_000],
  ['the delay applies between batches', 6, { parallelism: 2, delayNs: 10 * SECOND_NS }, 25_000],
  ['a partial batch counts as a batch', 5, { parallelism: 2, delayNs: 10 * SECOND_NS }, 25_000],
  ['parallelism 0 is a single batch', 6, { parallelism: 0, delayNs: 10 * SECOND_NS }, 5_000],
  ['start-first monitors every batch', 4, { parallelism: 2, order: 'start-first' }, 10_000],
  ['zero tasks take no time', 0, {}, 0],
] as const)('%s', (_name, tasks, policy, minMs) => {
  expect(minRolloutMs(tasks, effectiveUpdateConfig(policy))).toBe(minMs);
});

test('takes the longest rollout of a plan, and ignores services whose update policy changes', () => {
  const service = (id: string, parallelism: number) => ({
    id,
    spec: {
      name: id,
      task: { container: { image: 'web' } },
      mode: { type: 'replicated' as const, replicas: 6 },
      update: { parallelism, delayNs: 10 * SECOND_NS },
    },
  });
  const action = (id: string, changed: string) => ({
    kind: 'service' as const,
    id,
    tasksRestarted: 6,
    changes: [{ path: changed }],
  });
  const services = [service('fast', 3), service('slow', 2), service('unknown', 1)];
  const image = 'task.container.image';
  const actions = [action('fast', image), action('slow', image), action('unknown', 'update.delayNs')];
  expect(minPlanMs(actions, services)).toBe(25_000);
  expect(minPlanMs([action('gone', image)], services)).toBe(0);
});
