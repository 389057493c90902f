import { shownDesiredState, type ServiceSpec, type UpdateConfig } from '@skep/model';
import { crashLoopOf } from '@skep/model/crash-loop';
import { removeNode } from '@skep/orchestrator/admin/nodes/node';
import { convergenceProblem } from '@skep/orchestrator/checkers';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';
import {
  removeService,
  restartService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { deploy, nodesOf, setUp } from './testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from './testing/mini-cluster.ts';

const SECOND = 1e9;

function update(cluster: MiniCluster, id: string, image: string, config: UpdateConfig = {}): void {
  cluster.run((tx) => {
    const { spec } = tx.get('service', id)!;
    const task = { ...spec.task, container: { ...spec.task.container, image } };
    return updateService(tx, { service: id, spec: { ...spec, task, update: config } });
  });
}

const service = (cluster: MiniCluster, id: string) => cluster.store.view().get('service', id);
const image = (cluster: MiniCluster, id: string): string[] =>
  cluster.running(id).map((task) => task.spec.container.image);

describe('replicated services', () => {
  test('spreads replicas across nodes and starts them without delay', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 6));
    const tookMs = cluster.until(() => cluster.running(id).length === 6);
    expect(nodesOf(cluster, id)).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
    // One commit by the loops and three steps by the agent, with no other delay.
    expect(tookMs).toBeLessThanOrEqual(cluster.commitMs + 3 * cluster.stepMs);
  });

  test('keeps the spread when scaling up and down, and deletes the removed tasks', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 9));
    cluster.until(() => cluster.running(id).length === 9);
    cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 3 }));
    cluster.until(() => cluster.store.view().tasksByService(id).length === 3);
    expect(nodesOf(cluster, id)).toEqual(['n1', 'n2', 'n3']);
    cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 5 }));
    cluster.until(() => cluster.running(id).length === 5);
    expect(cluster.tasks(id).map(({ slot }) => slot)).toEqual([1, 2, 3, 4, 5]);
    expect(service(cluster, id)?.updateStatus).toBeUndefined();
  });

  test('a service is removed with its tasks, and its name is free at once', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 5));
    cluster.until(() => cluster.running(id).length === 5);
    cluster.run((tx) => removeService(tx, 'web'));
    const again = deploy(cluster, aSpec('web', 2));
    cluster.until(() => service(cluster, id) === undefined && cluster.running(again).length === 2);
    expect(cluster.store.view().tasksByService(id)).toEqual([]);
  });

  test('keeps the ended tasks of a removed service for a second, and then deletes them', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed' });
    const restart = { delayNs: SECOND / 10, maxAttempts: 1 };
    const gaveUp = deploy(cluster, aSpec('old', 1, { task: { container: { image: 'bad' }, restart } }));
    const id = deploy(cluster, aSpec('web', 3));
    cluster.until(() => cluster.running(id).length === 3);
    cluster.pass(10_000);
    cluster.run((tx) => {
      removeService(tx, 'old');
      removeService(tx, 'web');
    });
    const states = (serviceId: string): string[] =>
      cluster.store
        .view()
        .tasksByService(serviceId)
        .map(({ status }) => status.state);
    cluster.until(() => states(id).every((state) => state === 'shutdown'));
    cluster.pass(900);
    expect(states(id)).toEqual(['shutdown', 'shutdown', 'shutdown']);
    // These tasks ended long ago, but were only now marked for removal.
    expect(states(gaveUp)).toEqual(['failed', 'failed']);
    cluster.pass(200);
    expect([...states(id), ...states(gaveUp)]).toEqual([]);
    expect(cluster.store.view().list('service')).toEqual([]);
  });

  test('runs a new task in a slot that was scaled away and added again', () => {
    const cluster = setUp();
    cluster.images.set('once', { endsAs: 'complete', runsMs: 100 });
    const restart = { condition: 'none' } as const;
    const id = deploy(cluster, aSpec('web', 2, { task: { container: { image: 'once' }, restart } }));
    const ended = (): number =>
      cluster.store
        .view()
        .tasksByService(id)
        .filter(({ status, desiredState }) => status.state === 'complete' && desiredState !== 'remove')
        .length;
    cluster.until(() => ended() === 2);
    cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 1 }));
    cluster.until(() => ended() === 1, 100);
    cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 2 }));
    cluster.until(() => ended() === 2, 500);
  });

  test('schedules 1,000 replicas evenly over several passes', () => {
    const cluster = setUp(10);
    const id = deploy(cluster, aSpec('web', 1000));
    cluster.until(() => cluster.tasks(id).filter((task) => task.nodeId !== undefined).length === 1000);
    const counts = new Map<string, number>();
    cluster.tasks(id).forEach(({ nodeId = '' }) => counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1));
    expect([...counts.values()]).toEqual(Array.from({ length: 10 }, () => 100));
  });
});

describe('restarts', () => {
  test('replaces a failed task in its slot after the restart delay', () => {
    const cluster = setUp();
    cluster.images.set('flaky', { endsAs: 'failed', runsMs: 1000 });
    const spec = aSpec('web', 1);
    const task = { container: { image: 'flaky' }, restart: { delayNs: 2 * SECOND } };
    const id = deploy(cluster, { ...spec, task });
    cluster.until(() => cluster.running(id).length === 1);
    const [first] = cluster.running(id);
    cluster.until(() => cluster.store.view().get('task', first!.id)?.status.state === 'failed');
    const failedMs = cluster.nowMs;
    cluster.until(() => cluster.running(id).length === 1);
    expect(cluster.nowMs - failedMs).toBeGreaterThanOrEqual(2000);
    expect(cluster.nowMs - failedMs).toBeLessThan(2100);
    expect(cluster.running(id)[0]).toMatchObject({ slot: 1, restarts: { count: 1 } });
    cluster.pass(60_000);
    // The history limit of 5 includes the active task.
    expect(cluster.store.view().tasksByService(id).length).toBe(5);
    const latest = cluster.tasks(id)[0]!;
    expect(latest.restarts!.count).toBeGreaterThan(10);
  });

  test('applies the restart delay to tasks that are rejected before they start', () => {
    const cluster = setUp();
    cluster.images.set('missing', { endsAs: 'rejected' });
    const restart = { delayNs: 2 * SECOND };
    const id = deploy(cluster, aSpec('web', 1, { task: { container: { image: 'missing' }, restart } }));
    cluster.pass(21_000);
    expect(cluster.tasks(id)[0]?.restarts?.count).toBe(11);
  });

  test.each([
    ['complete', 'exited 3 times in 6'],
    ['failed', 'exited 3 times in 6'],
    ['rejected', 'failed to start 3 times in'],
  ] as const)('detects a crash loop in a slot whose tasks repeatedly end as %s', (endsAs, message) => {
    const cluster = setUp();
    const looping: string[] = [];
    cluster.store.onApplied(({ history }) => {
      const events = history.flatMap(({ record }) => (record.type === 'event' ? record : []));
      looping.push(...events.filter(({ action }) => action === 'task.looping').map(({ message }) => message));
    });
    cluster.images.set('x', { endsAs, runsMs: 1000 });
    const restart = { delayNs: 2 * SECOND };
    const id = deploy(cluster, aSpec('web', 1, { task: { container: { image: 'x' }, restart } }));
    cluster.pass(4000);
    expect(crashLoopOf(cluster.tasks(id)[0]!, cluster.nowMs)).toBeUndefined();
    cluster.pass(26_000);
    const loop = crashLoopOf(cluster.tasks(id)[0]!, cluster.nowMs);
    expect(loop?.count).toBeGreaterThanOrEqual(8);
    expect(cluster.nowMs - loop!.sinceMs).toBeGreaterThan(20_000);
    expect(looping).toEqual([expect.stringContaining(`web.1: ${message}`)]);
  });

  test('clears the crash loop when the service is updated', () => {
    const cluster = setUp();
    cluster.images.set('bad', { endsAs: 'failed', runsMs: 100 });
    const restart = { delayNs: SECOND };
    const id = deploy(cluster, aSpec('web', 1, { task: { container: { image: 'bad' }, restart } }));
    cluster.pass(10_000);
    expect(crashLoopOf(cluster.tasks(id)[0]!, cluster.nowMs)).toBeDefined();
    update(cluster, id, 'good');
    cluster.until(() => cluster.running(id)[0]?.spec.container.image === 'good');
    expect(crashLoopOf(cluster.running(id)[0]!, cluster.nowMs)).toBeUndefined();
  });

  test('stops restarting after the maximum attempts, and records the reason in the last task', () => {
    const cluster = setUp();
    const messages: string[] = [];
    cluster.store.onApplied(({ history }) => {
      messages.push(...history.flatMap(({ record }) => (record.type === 'event' ? record.message : [])));
    });
    cluster.images.set('bad', { endsAs: 'failed' });
    const restart = { delayNs: SECOND / 10, maxAttempts: 3 };
    const id = deploy(cluster, aSpec('web', 1, { task: { container: { image: 'bad' }, restart } }));
    cluster.pass(30_000);
    const tasks = cluster.store.view().tasksByService(id);
    expect(tasks).toHaveLength(4);
    expect(tasks.every((task) => task.desiredState === 'shutdown')).toBe(true);
    expect(tasks.filter((task) => task.status.reason?.code === 'run.maxattempts')).toHaveLength(1);
    // Each event names its subject, because the event feed mixes many services.
    expect(messages.filter((message) => message.startsWith('web.1: '))).toHaveLength(5);
    expect(messages).toContainEqual(expect.stringMatching(/^web\.1: exited 3 times in/));
    expect(messages).toContain('web: stopped restarting after 3 attempts');
  });

  test.each([
    ['none', 'failed', 1],
    ['on-failure', 'complete', 1],
    ['on-failure', 'failed', 2],
    ['any', 'complete', 2],
  ] as const)('condition %s after %s', (condition, endsAs, count) => {
    const cluster = setUp();
    cluster.images.set('x', { endsAs, runsMs: 100 });
    const restart = { delayNs: 5 * SECOND, condition };
    const id = deploy(cluster, aSpec('web', 1, { task: { container: { image: 'x' }, restart } }));
    cluster.pass(4000);
    expect(cluster.store.view().tasksByService(id)).toHaveLength(count);
  });
});

describe('nodes', () => {
  test('reschedules the tasks of a lost node immediately, and stops the old ones when it returns late', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 6));
    cluster.until(() => cluster.running(id).length === 6);
    cluster.killNode('n1', 3000);
    cluster.pass(2999);
    const tookMs = cluster.until(() => nodesOf(cluster, id).filter((node) => node !== 'n1').length === 6);
    expect(tookMs).toBeLessThan(200);
    const lost = cluster.store.view().tasksByNode('n1');
    expect(lost.map((task) => [shownDesiredState(task), task.status.state])).toEqual([
      ['shutdown', 'running'],
      ['shutdown', 'running'],
    ]);
    expect(lost[0]?.status.reason).toEqual({ code: 'node.down', params: { node: 'n1' } });
    cluster.pass(600_000);
    cluster.reviveNode('n1');
    cluster.until(() =>
      cluster.store
        .view()
        .tasksByNode('n1')
        .every((task) => task.status.state === 'shutdown'),
    );
    expect(cluster.running(id)).toHaveLength(6);
  });

  test('a paused node keeps its tasks and gets no new ones, and services still converge', () => {
    const cluster = setUp(2);
    const web = deploy(cluster, aSpec('web', 4));
    const everywhere = deploy(cluster, aSpec('all', 1, { mode: { type: 'global' } }));
    const settle = () => cluster.until(() => convergenceProblem(cluster.store.view()) === undefined);
    settle();
    cluster.patchNode('n2', { availability: 'pause' });
    cluster.run((tx) => scaleService(tx, { service: 'web', replicas: 6 }));
    cluster.addNode('n3', { availability: 'pause' });
    settle();
    expect(nodesOf(cluster, web)).toEqual(['n1', 'n1', 'n1', 'n1', 'n2', 'n2']);
    expect(nodesOf(cluster, everywhere)).toEqual(['n1', 'n2']);
    cluster.patchNode('n2', { availability: 'drain' });
    settle();
    expect(nodesOf(cluster, everywhere)).toEqual(['n1']);
  });

  test('draining moves tasks, pausing does not', () => {
    const cluster = setUp();
    const id = deploy(cluster, aSpec('web', 6));
    cluster.until(() => cluster.running(id).length === 6);
    cluster.patchNode('n1', { availability: 'pause' });
    cluster.pass(1000);
    expect(nodesOf(cluster, id)).toContain('n1');
    cluster.patchNode('n1', { availability: 'drain' });
    cluster.until(() => cluster.running(id).length === 6 && !nodesOf(cluster, id).includes('n1'));
    cluster.patchNode('n1', { availability: 'active' });
    cluster.pass(1000);
    expect(nodesOf(cluster, id)).not.toContain('n1');
  });

  test('a changed label moves tasks whose constraint it breaks', () => {
    const cluster = setUp(2);
    cluster.patchNode('n1', { labels: { disk: 'ssd' } });
    const placement = { constraints: ['node.labels.disk==ssd'] };
    const id = deploy(cluster, aSpec('db', 2, { task: { container: { image: 'good:1' }, placement } }));
    cluster.until(() => cluster.running(id).length === 2);
    expect(nodesOf(cluster, id)).toEqual(['n1', 'n1']);
    cluster.run((tx) => {
      const [a, b] = [tx.get('node', 'n1')!, tx.get('node', 'n2')!];
      tx.update('node', { ...a, spec: { ...a.spec, labels: {} } });
      tx.update('node', { ...b, spec: { ...b.spec, labels: { disk: 'ssd' } } });
    });
    cluster.until(() => nodesOf(cluster, id).join() === 'n2,n2');
  });

  test('orphans and reschedules the tasks of a removed node', () => {
    const cluster = setUp(2);
    const id = deploy(cluster, aSpec('web', 4));
    cluster.until(() => cluster.running(id).length === 4);
    cluster.run((tx) => removeNode(tx, { node: 'n1', force: true }));
    cluster.until(() => nodesOf(cluster, id).join() === 'n2,n2,n2,n2');
    const lost = cluster.store.view().tasksByNode('n1');
    expect(lost.every((task) => task.status.state === 'orphaned')).toBe(true);
  });

  test('tasks on a node that is down for a day are orphaned', () => {
    const cluster = setUp(2);
    const id = deploy(cluster, aSpec('web', 2));
    cluster.until(() => cluster.running(id).length === 2);
    cluster.killNode('n1', 0);
    cluster.pass(24 * 3600 * 1000 - 60_000);
    expect(cluster.store.view().tasksByNode('n1')[0]?.status.state).toBe('running');
    cluster.pass(200_000);
    expect(cluster.store.view().tasksByNode('n1')[0]?.status.state).toBe('orphaned');
    expect(cluster.running(id)).toHaveLength(2);
  });

  test('an unschedulable task reports the reason, and runs when a matching node joins', () => {
    const cluster = setUp(2);
    const placement = { constraints: ['node.labels.disk==ssd'] };
    const id = deploy(cluster, aSpec('db', 1, { task: { container: { image: 'good:1' }, placement } }));
    cluster.pass(1000);
    expect(cluster.tasks(id)[0]?.status).toMatchObject({
      state: 'pending',
      err: 'no suitable node (scheduling constraints not satisfied on 2 nodes)',
      reason: { code: 'sched.constraint', params: { constraint: 'node.labels.disk==ssd' } },
    });
    const { version } = cluster.tasks(id)[0]!;
    cluster.pass(60_000);
    expect(cluster.tasks(id)[0]!.version).toBe(version);
    cluster.addNode('n3', { labels: { disk: 'ssd' } });
    cluster.until(() => nodesOf(cluster, id).join() === 'n3', 1000);
  });
});

test('a replica leaves a node that exceeds the per-node limit without a change of the service', () => {
  const cluster = setUp(2);
  const task = { container: { image: 'good:1' }, placement: { maxReplicasPerNode: 1 } };
  const id = deploy(cluster, aSpec('web', 2, { task }));
  cluster.pass(10_000);
  // An adopted task has this effect.
  cluster.run((tx) => tx.patch('task', tx.tasksByNode('n2')[0]!.id, { nodeId: 'n1' }));
  expect(nodesOf(cluster, id)).toEqual(['n1', 'n1']);
  cluster.pass(10_000);
  expect(nodesOf(cluster, id)).toEqual(['n1', 'n2']);
});

describe('global services', () => {
  test('run once on every node, new ones too, and not on drained ones', () => {
    const cluster = setUp();
    const id = deploy(cluster, { ...aSpec('agent', 0), mode: { type: 'global' } });
    cluster.until(() => nodesOf(cluster, id).join() === 'n1,n2,n3');
    cluster.addNode('n4');
    cluster.until(() => nodesOf(cluster, id).join() === 'n1,n2,n3,n4');
    cluster.patchNode('n2', { availability: 'drain' });
    cluster.until(() => nodesOf(cluster, id).join() === 'n1,n3,n4');
    cluster.killNode('n3', 10);
    cluster.until(() => cluster.tasks(id).length === 2);
    cluster.patchNode('n2', { availability: 'active' });
    cluster.reviveNode('n3');
    cluster.until(() => nodesOf(cluster, id).join() === 'n1,n2,n3,n4');
  });

  test('are updated node by node', () => {
    const cluster = setUp();
    const id = deploy(cluster, { ...aSpec('agent', 0), mode: { type: 'global' } });
    cluster.until(() => cluster.running(id).length === 3);
    let fewest = 3;
    cluster.check = () => {
      fewest = Math.min(fewest, cluster.running(id).length);
    };
    update(cluster, id, 'good:2');
    cluster.until(() => service(cluster, id)?.updateStatus?.state === 'completed');
    expect(image(cluster, id)).toEqual(['good:2', 'good:2', 'good:2']);
    expect(fewest).toBe(2);
  });
});

describe('jobs', () => {
  test('a replicated job reaches its total completions within its concurrency limit', () => {
    const cluster = setUp();
    cluster.images.set('job', { endsAs: 'complete', runsMs: 500 });
    const id = deploy(cluster, {
      ...aSpec('job', 0),
      task: { container: { image: 'job' } },
      mode: { type: 'replicated-job', maxConcurrent: 3, totalCompletions: 10 },
    });
    let most = 0;
    cluster.check = () => {
      most = Math.max(most, cluster.running(id).length);
    };
    const completed = () =>
      cluster.store
        .view()
        .tasksByService(id)
        .filter((task) => task.status.state === 'complete');
    cluster.until(() => completed().length === 10);
    cluster.pass(10_000);
    expect(completed()).toHaveLength(10);
    expect(most).toBe(3);
    cluster.run((tx) => restartService(tx, { service: 'job' }));
    cluster.until(() => completed().filter((task) => task.jobIteration === 1).length === 10);
  });

  test('a global job runs once on each node, and retries failures', () => {
    const cluster = setUp();
    cluster.images.set('job', { endsAs: 'failed', runsMs: 50 });
    const task = {
      container: { image: 'job' },
      restart: { condition: 'on-failure', delayNs: SECOND },
    } as const;
    const id = deploy(cluster, { ...aSpec('job', 0), task, mode: { type: 'global-job' } });
    cluster.pass(500);
    cluster.images.set('job', { endsAs: 'complete', runsMs: 50 });
    const completed = () =>
      cluster.store
        .view()
        .tasksByService(id)
        .filter(({ status }) => status.state === 'complete');
    cluster.until(() => completed().length === 3);
    cluster.pass(10_000);
    expect(
      completed()
        .map(({ nodeId }) => nodeId)
        .sort(),
    ).toEqual(['n1', 'n2', 'n3']);
  });
});

describe('networks', () => {
  const onNetwork = (target: string): Partial<ServiceSpec> => ({
    task: { container: { image: 'good:1' }, networks: [{ target }] },
  });

  test('a new overlay gets 10.0.1.0/24, its service a VIP and its tasks addresses', () => {
    const cluster = setUp();
    const network = cluster.run((tx) => createNetwork(tx, { name: 'net' }, cluster));
    const id = deploy(cluster, aSpec('web', 3, onNetwork('net')));
    cluster.until(() => cluster.running(id).length === 3);
    expect(cluster.store.view().get('network', network.id)).toMatchObject({
      vni: 4098,
      ipam: [{ subnet: '10.0.1.0/24', gateway: '10.0.1.1' }],
    });
    expect(service(cluster, id)?.endpoint).toEqual({
      mode: 'vip',
      ports: [],
      virtualIps: [{ networkId: network.id, address: '10.0.1.2/24' }],
    });
    expect(cluster.tasks(id).map((task) => task.networks[0]?.addresses[0])).toEqual([
      '10.0.1.3/24',
      '10.0.1.4/24',
      '10.0.1.5/24',
    ]);
  });

  test('a published port joins the tasks to the ingress network', () => {
    const cluster = setUp();
    const id = deploy(
      cluster,
      aSpec('web', 1, {
        endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] },
      }),
    );
    cluster.until(() => cluster.running(id).length === 1);
    expect(service(cluster, id)?.endpoint?.ports[0]?.publishedPort).toBe(30_000);
    expect(cluster.tasks(id)[0]?.networks[0]?.addresses).toEqual(['10.0.0.3/24']);
  });

  test('reports an exhausted subnet, and reuses a released address', () => {
    const cluster = setUp();
    const ipam = { configs: [{ subnet: '10.9.0.0/29' }] };
    cluster.run((tx) => createNetwork(tx, { name: 'small', ipam }, cluster));
    const id = deploy(cluster, aSpec('web', 6, onNetwork('small')));
    cluster.until(() => cluster.running(id).length === 4);
    cluster.pass(1000);
    const waiting = cluster.tasks(id).filter((task) => task.status.state === 'new');
    expect(waiting).toHaveLength(2);
    expect(waiting[0]?.status).toMatchObject({
      err: 'could not find an available IP on network small',
      reason: { code: 'sched.network', params: { net: 'small' } },
    });
    const [victim] = cluster.running(id);
    cluster.run((tx) => tx.setTaskStatus(victim!.id, { state: 'failed', atMs: cluster.nowMs, message: 'x' }));
    cluster.pass(8000);
    expect(cluster.running(id)).toHaveLength(4);
  });

  test('a network can be removed right after its service, and a new one gets the next subnet', () => {
    const cluster = setUp();
    const network = cluster.run((tx) => createNetwork(tx, { name: 'net' }, cluster));
    const id = deploy(cluster, aSpec('web', 3, onNetwork('net')));
    cluster.until(() => cluster.running(id).length === 3);
    expect(() => cluster.run((tx) => removeNetwork(tx, 'net'))).toThrow('is in use by service');
    cluster.run((tx) => {
      removeService(tx, 'web');
      removeNetwork(tx, 'net');
    });
    const again = cluster.run((tx) => createNetwork(tx, { name: 'net' }, cluster));
    cluster.until(() => cluster.store.view().get('network', network.id) === undefined);
    expect(cluster.store.view().get('network', again.id)?.ipam?.[0]?.subnet).toBe('10.0.2.0/24');
  });
});
