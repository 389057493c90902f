import type { ServiceSpec } from '@skep/model';
import { NodeSet, forecastTasks } from '@skep/orchestrator';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

interface Current {
  readonly replicas: number;
  readonly gib: number;
}

interface Desired extends Current {
  readonly order?: 'stop-first' | 'start-first';
  readonly parallelism?: number;
  readonly constraints?: string[];
}

function specOf({ replicas, gib, constraints = [], ...update }: Desired, image: string): ServiceSpec {
  return aSpec('web', replicas, {
    task: {
      container: { image },
      placement: { constraints },
      resources: { reservations: { memoryBytes: gib * 1024 ** 3 } },
    },
    update: { ...update, monitorNs: 1e9 },
  });
}

/** The only node has 8 GiB. The forecast must match what the loops then do. */
test.each<[name: string, present: Current, wanted: Desired, waiting: number]>([
  ['smaller tasks leave room for one more', { replicas: 2, gib: 4 }, { replicas: 3, gib: 2 }, 0],
  ['equal tasks leave none', { replicas: 2, gib: 4 }, { replicas: 3, gib: 4 }, 1],
  ['many more do not hold up the others', { replicas: 2, gib: 4 }, { replicas: 5, gib: 2 }, 1],
  ['all at once', { replicas: 2, gib: 4 }, { replicas: 4, gib: 2, parallelism: 0 }, 0],
  ['two at a time', { replicas: 4, gib: 2 }, { replicas: 5, gib: 1, parallelism: 2 }, 0],
  ['larger tasks stop the update at the first', { replicas: 4, gib: 2 }, { replicas: 4, gib: 3 }, 1],
  [
    'start-first frees nothing before the new task runs',
    { replicas: 2, gib: 4 },
    { replicas: 3, gib: 2, order: 'start-first' },
    2,
  ],
  [
    'start-first goes through a small gap',
    { replicas: 3, gib: 2 },
    { replicas: 3, gib: 2, order: 'start-first' },
    0,
  ],
  ['fewer tasks leave room for larger ones', { replicas: 4, gib: 2 }, { replicas: 2, gib: 4 }, 0],
  [
    'constraints that no node matches block the first replacement',
    { replicas: 3, gib: 1 },
    { replicas: 3, gib: 1, constraints: ['node.labels.gpu==1'] },
    1,
  ],
])('forecasts the number of pending tasks: %s', (_name, current, desired, waiting) => {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  const { id } = cluster.run((tx) => createService(tx, specOf(current, 'web:1'), cluster));
  cluster.until(() => cluster.running(id).length === current.replicas);
  const update = (tx: WriteTx) => {
    const before = tx.get('service', id);
    const after = updateService(tx, { service: id, spec: specOf(desired, 'web:2') });
    return forecastTasks(tx, before, after, { nodes: NodeSet.fromStore(tx) });
  };
  const forecast = cluster.run(update);
  cluster.pass(60_000);
  const pending = cluster.tasks(id).filter(({ status }) => status.state === 'pending');
  expect(pending).toHaveLength(waiting);
  expect(forecast.waiting?.tasks ?? 0).toBe(waiting);
});

test.each([
  ['web:1', 0],
  ['web:3', 2],
])('a replacement that waits alongside its old task is not a separate slot (to %s)', (image, restarted) => {
  const cluster = new MiniCluster();
  cluster.addNode('n1');
  const size = { replicas: 2, gib: 1 };
  const { id } = cluster.run((tx) => createService(tx, specOf(size, 'web:1'), cluster));
  cluster.pass(10_000);
  const nowhere = specOf({ ...size, constraints: ['node.labels.gpu==1'] }, 'web:2');
  const before = cluster.run((tx) => updateService(tx, { service: id, spec: nowhere }));
  cluster.pass(10_000);
  const forecast = cluster.run((tx) => {
    const after = updateService(tx, { service: id, spec: specOf(size, image) });
    return forecastTasks(tx, before, after, { nodes: NodeSet.fromStore(tx) });
  });
  expect(forecast).toEqual({ started: 0, restarted, stopped: 0 });
});
