import type { Service, ServiceSpec, Task } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import { liveTasksUsing } from '../../core/commands/payload-versions.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { aSpec } from '../../testing/test-store.ts';
import { VolumeCluster } from '../../testing/volume-cluster.ts';
import { createOneOff } from '../one-off/one-off.ts';
import { runNow } from '../schedules/schedule.ts';
import { removeService, updateService } from '../services/service.ts';
import { createPayload, removePayload } from './payload.ts';

const JOB: Partial<ServiceSpec> = {
  mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
  labels: { 'skep.schedule': 'manual' },
};

function startOneOff(cluster: VolumeCluster): void {
  const actor = { name: 'user:ada', from: '192.0.2.1', via: 'cli' } as const;
  const env = { id: cluster.newId(), allocator: new AddressAllocator() };
  cluster.run((tx) => createOneOff(tx, { service: 'job', options: {}, actor, requestId: 'r' }, env));
}

function startRun(cluster: VolumeCluster): void {
  cluster.change((tx) => runNow(tx, tx.byName('service', 'job') as Service, 'ada'));
}

describe.each([
  ['a one-off task', startOneOff],
  ['a run of a scheduled job', startRun],
])('a secret that only %s uses', (_title, start) => {
  const remove = (tx: WriteTx) => removePayload(tx, 'secret', 'pw');

  /** Returns a cluster whose only task has the given state. Neither spec of the service has the secret. */
  function withTask(state: 'preparing' | 'running'): VolumeCluster {
    const cluster = new VolumeCluster();
    cluster.run((tx) =>
      createPayload(tx, 'secret', { spec: { name: 'pw' }, data: Uint8Array.of(1) }, cluster),
    );
    const secrets = [
      { secretId: '', secretName: 'pw', file: { name: 'f', uid: '0', gid: '0', mode: 0o444 } },
    ];
    cluster.deploy(aSpec('job', { ...JOB, task: { container: { image: 'sample', secrets } } }));
    start(cluster);
    const [{ id }] = cluster.view.list('task') as [Task];
    cluster.run((tx) =>
      tx.patch('task', id, { desiredState: 'running', status: { state, atMs: tx.nowMs, message: '' } }),
    );
    for (const image of ['second', 'third']) {
      const spec = aSpec('job', { ...JOB, task: { container: { image } } });
      cluster.run((tx) => updateService(tx, { service: 'job', spec }));
    }
    return cluster;
  }

  test('cannot be removed or pruned while the task pulls its image', () => {
    const cluster = withTask('preparing');
    expect(cluster.errorOf(remove)).toMatch(
      /secret 'pw' is in use by task \S+ of job, which has not started/,
    );
    expect(
      liveTasksUsing(cluster.view, 'secret', cluster.view.byName('secret', 'pw')?.id ?? ''),
    ).toHaveLength(1);
  });

  test('can be removed once the task runs', () => {
    expect(withTask('running').run(remove).spec.name).toBe('pw');
  });

  test('can be removed together with the service', () => {
    const cluster = withTask('preparing');
    cluster.run((tx) => [removeService(tx, 'job'), remove(tx)]);
    expect(cluster.view.list('secret')).toEqual([]);
  });
});
