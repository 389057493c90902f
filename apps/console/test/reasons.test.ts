import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';
import { explainFinding, taskFacts, taskFinding } from '@skep/reasons';
import { en } from '@skep/reasons/en';

import { World } from './fake-manager/world.ts';

/** Runs the real scheduler and returns the explanation of an unschedulable task. */
function explainUnschedulable(
  task: Partial<ServiceSpec['task']>,
  more: Partial<ServiceSpec> = {},
): string | undefined {
  const world = new World({ managers: 1, workers: 1, nowMs: 0 });
  world.createService({
    name: 'web',
    task: { container: { image: 'web' }, ...task },
    mode: { type: 'replicated', replicas: 3 },
    ...more,
  });
  world.advance(1_000);
  const waiting = world.view.list('task').find((each) => each.status.reason !== undefined);
  return waiting === undefined
    ? undefined
    : explainFinding(
        taskFinding(taskFacts(waiting), () => undefined),
        { texts: en, time: String },
      ).headline;
}

test.each<[string, string | undefined, string]>([
  [
    'constraint',
    explainUnschedulable({ placement: { constraints: ['node.labels.disk==nvme'] } }),
    'No node satisfies the constraint node.labels.disk==nvme.',
  ],
  [
    'resources',
    explainUnschedulable({ resources: { reservations: { memoryBytes: 2 ** 40 } } }),
    'Not enough memory: 1 TiB required, at most 16 GiB available (on manager-1).',
  ],
  [
    'platform',
    explainUnschedulable({ placement: { platforms: [{ os: 'linux', architecture: 'arm64' }] } }),
    'The image does not support linux/x86_64 (2 of 2 nodes).',
  ],
  [
    'limit per node',
    explainUnschedulable({ placement: { maxReplicasPerNode: 1 } }),
    'Every node has reached the maximum replicas per node (1).',
  ],
  [
    'port',
    explainUnschedulable(
      {},
      {
        endpoint: {
          ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' }],
        },
      },
    ),
    'Port 80 is already used by web.',
  ],
])('explains a task that is unschedulable because of its %s', (_name, actual, expected) => {
  expect(actual).toBe(expected);
});
