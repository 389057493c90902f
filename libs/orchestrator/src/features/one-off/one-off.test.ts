import type { OneOffOptions, Task } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { liveTasksOn } from '../../storage/copies/holds.ts';
import { aSpec } from '../../testing/test-store.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { removeService, updateService } from '../services/service.ts';
import { createOneOff } from './one-off.ts';
import { outcomeOf, planOneOff, type OneOffClient } from './plan-one-off.ts';

const actor = { name: 'user:ada', from: '192.0.2.1', via: 'cli' } as const;
const replicas = (count: number) => ({ mode: { type: 'replicated', replicas: count } }) as const;

function run(cluster: VolumeCluster, options: OneOffOptions = { cmd: ['true'] }): Task {
  const env = { id: cluster.newId(), allocator: new AddressAllocator() };
  const { id } = cluster.run((tx) =>
    createOneOff(tx, { service: 'db', options, actor, requestId: 'r' }, env),
  );
  return cluster.view.get('task', id) as Task;
}

function scale(cluster: VolumeCluster, count: number): void {
  const spec = { ...(cluster.view.byName('service', 'db')?.spec ?? aSpec('db')), ...replicas(count) };
  cluster.change((tx) => updateService(tx, { service: 'db', spec }));
}

function withDatabase(options: { volumeFailover?: boolean } = {}): { cluster: VolumeCluster; home: string } {
  const cluster = new VolumeCluster(options);
  cluster.deploy(withMounts('db', [mount('data')], replicas(1)));
  return { cluster, home: cluster.nodesOf('db')[0] ?? '' };
}

describe('placement', () => {
  test('runs on the node of the volume, also at 0 replicas, and is no task of the service', () => {
    const { cluster, home } = withDatabase();
    scale(cluster, 0);
    const task = run(cluster, {});
    expect(task).toMatchObject({ nodeId: home, slot: 1, status: { state: 'assigned' } });
    expect(cluster.view.tasksByService(task.oneOff?.serviceId ?? '')).toEqual([]);
    expect(liveTasksOn(cluster.view, home, ['data'])).toEqual([task]);
  });

  test.each([false, true])('never starts on an empty copy (volume failover: %s)', (volumeFailover) => {
    const { cluster, home } = withDatabase({ volumeFailover });
    scale(cluster, 0);
    const node = home === 'a' ? 'b' : 'a';
    expect(() => run(cluster, { cmd: ['true'], node })).toThrow(/volume data is on \S+, not on/);
    cluster.setNode(home, 'down');
    expect(() => run(cluster)).toThrow(/volume data is on \S+, which is down/);
  });

  test('binds a new volume, so that the service finds the data', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [mount('data')], replicas(0)));
    run(cluster, { cmd: ['init'], node: 'c' });
    scale(cluster, 1);
    expect(cluster.nodesOf('db')).toEqual(['c']);
  });

  test.each(['data', 'data-{{.Task.Slot}}'])('selects the copy of %s by slot or by node', (source) => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [mount(source)], replicas(3)));
    const nodes = cluster.nodesOf('db');
    const [, second = ''] = nodes;
    expect([1, 2, 3].map((slot) => run(cluster, { cmd: ['true'], slot }).nodeId)).toEqual(nodes);
    expect(run(cluster, { cmd: ['true'], node: second })).toMatchObject({ slot: 2, nodeId: second });
    expect(() => run(cluster, { cmd: ['true'], slot: 1, node: second })).toThrow('cannot run a task of db');
    expect(() => run(cluster, { cmd: ['true'], slot: 4 })).toThrow('db has no slot 4');
  });

  test('keeps a global service off the nodes without its volume', () => {
    const cluster = new VolumeCluster();
    cluster.setNode('a', 'drain');
    cluster.deploy(withMounts('db', [mount('data')], { mode: { type: 'global' } }));
    expect(run(cluster)).toMatchObject({ slot: 0, nodeId: expect.stringMatching(/b|c/) });
    expect(() => run(cluster, { cmd: ['true'], node: 'a' })).toThrow('not on');
  });

  test('explains why no node fits', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [], replicas(1), ['node.labels.disk==ssd']));
    expect(() => run(cluster)).toThrow('scheduling constraints not satisfied on 3 nodes');
  });

  test('rejects a second instance of the service on its volume', () => {
    expect(() => run(withDatabase().cluster, {})).toThrow('a second instance of db would write to data');
  });

  test('rejects a second instance while another one-off task runs', () => {
    const { cluster } = withDatabase();
    scale(cluster, 0);
    const { id } = run(cluster, {});
    expect(() => run(cluster, {})).toThrow(`while the one-off task ${id} uses it`);
    cluster.run((tx) => tx.patch('task', id, { desiredState: 'shutdown' }));
    expect(() => run(cluster, {})).not.toThrow();
  });
});

test('the spec has no health check, hooks, host name, proxy labels or reservations', () => {
  const cluster = new VolumeCluster();
  const container = {
    image: 'db@sha256:1',
    args: ['serve'],
    hostname: 'db',
    labels: { 'traefik.enable': 'true', 'traefik.http.routers.db.rule': 'Host(`db.test`)' },
    healthcheck: { test: ['CMD', 'check'] },
    hooks: { postStart: [{ command: ['warm'] }] },
  };
  const resources = { limits: { memoryBytes: 1e9 }, reservations: { memoryBytes: 1e8 } };
  cluster.deploy(aSpec('db', { task: { container, resources } }));
  const { spec } = run(cluster, { entrypoint: [], cmd: ['sh'] });
  expect(spec.resources).toEqual({ limits: resources.limits });
  expect(spec.container).toEqual({
    image: 'db@sha256:1',
    command: [''],
    args: ['sh'],
    tty: false,
    openStdin: true,
    init: true,
    healthcheck: { test: ['NONE'] },
    labels: { 'traefik.enable': 'false', 'skep.one-off': 'db' },
  });
});

describe('cleanup', () => {
  const plan = (cluster: VolumeCluster, task: Task, client: OneOffClient = 'attached', afterMs = 0) =>
    planOneOff(cluster.view, task, { client, nowMs: task.createdAtMs + afterMs });

  test.each(['cancelled', 'gone', 'unknown'] as const)('stops a task whose client is %s', (client) => {
    const { cluster } = withDatabase();
    expect(plan(cluster, run(cluster), client)).toEqual({ type: 'stop', reason: client });
  });

  test('keeps an ended task until its client has the output', () => {
    const { cluster } = withDatabase();
    const status = { state: 'failed', atMs: 0, message: '', container: { exitCode: 3 } } as const;
    const task = { ...run(cluster), status };
    expect([plan(cluster, task), plan(cluster, task, 'gone')]).toEqual([
      { type: 'wait' },
      { type: 'remove' },
    ]);
    expect(outcomeOf(cluster.view, task)).toMatch(/: exit code 3$/);
  });

  test('enforces the timeout, and a deadline for the start', () => {
    const { cluster } = withDatabase();
    const task = run(cluster, { cmd: ['true'], timeoutMs: 500 });
    expect(plan(cluster, task, 'attached', 499)).toEqual({ type: 'wait', untilMs: task.createdAtMs + 500 });
    expect(plan(cluster, task, 'attached', 500)).toEqual({ type: 'stop', reason: 'timeout' });
    expect(plan(cluster, run(cluster), 'attached', 900_000)).toEqual({
      type: 'stop',
      reason: 'startTimeout',
    });
  });

  test('follows a drain, the removal of the service and the loss of the node', () => {
    const { cluster, home } = withDatabase();
    const task = run(cluster);
    cluster.setNode(home, 'drain');
    expect(plan(cluster, task)).toEqual({ type: 'stop', reason: 'nodeDrained' });
    cluster.run((tx) => removeService(tx, 'db'));
    expect(plan(cluster, task)).toEqual({ type: 'stop', reason: 'serviceRemoved' });
    cluster.setNode(home, 'down');
    expect(plan(cluster, task)).toEqual({ type: 'remove', reason: 'nodeLost' });
  });
});
