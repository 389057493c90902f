import { decodeCbor } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import { SESSION_LEVEL, type Task } from '@skep/model';
import { afterEach, describe, expect, test } from 'vitest';

import {
  HOST_METRICS,
  RPC_ENDPOINTS,
  ManagerMessage,
  TASK_METRICS,
  decodeFrame,
  encodeFrame,
  packMetrics,
  type AgentMessage,
} from '@skep/wire';

import type { UpdateContext } from '../consensus/state/state-access.ts';
import { FakeAgent } from '../testing/fake-agent.ts';
import { TestCluster, newNodeKey, requestCertificate, type JoinedNode } from '../testing/test-cluster.ts';
import { dialChannel } from '../transport/dial-channel.ts';
import type { ControlPlane } from './api/control-plane-api.ts';

let cluster: TestCluster | undefined;
let agents: FakeAgent[] = [];

afterEach(async () => {
  agents.forEach((agent) => {
    agent.stop();
  });
  agents = [];
  await cluster?.close();
  cluster = undefined;
});

function context<T>(): UpdateContext<T> {
  return { actor: { name: 'test', from: 'test', via: 'api' }, requestId: 'request' };
}

function tokens(manager: ControlPlane): { worker: string; manager: string } {
  const found = manager.view((tx) => tx.cluster()?.joinTokens);
  if (found === undefined) {
    throw new Error('no cluster object');
  }
  return found;
}

async function agent(token: string, via: string, level?: number): Promise<FakeAgent> {
  const node = await (cluster as TestCluster).joinNode(token, via);
  const created = new FakeAgent(node, [via], level);
  agents.push(created);
  void created.run();
  return created;
}

/** Returns a function that sends image RPCs to a manager as the given node. */
async function imageClient(
  { tls, clusterId }: JoinedNode,
  addr: string,
): Promise<(request: object) => Promise<unknown>> {
  const channel = await dialChannel({ addr, endpoint: RPC_ENDPOINTS.images, tls, clusterId });
  let onResponse: (response: unknown) => void = () => undefined;
  channel.onFrame((frame) => {
    onResponse(decodeCbor(frame));
  });
  return (request) =>
    new Promise((resolve) => {
      onResponse = resolve;
      channel.send(encodeFrame(request));
    });
}

function newTask(id: string, nodeId: string): Omit<Task, 'version' | 'createdAtMs' | 'updatedAtMs'> {
  return {
    id,
    serviceId: `s-${id}`,
    serviceName: 'web',
    slot: 1,
    nodeId,
    spec: { container: { image: 'busybox' } },
    specVersion: 1,
    status: { state: 'assigned', atMs: 0, message: '' },
    desiredState: 'running',
    networks: [],
  };
}

describe('a new cluster', () => {
  test('creates the cluster object, tokens, ingress network and first node, and admits a worker with a token', async () => {
    cluster = new TestCluster();
    const manager = await cluster.bootstrap();
    expect(manager.status()).toMatchObject({ isLeader: true, role: 'leader' });
    const state = manager.view((tx) => ({
      name: tx.cluster()?.spec.name,
      networks: tx.list('network').map(({ spec }) => spec.name),
      nodes: tx.list('node').map(({ id, spec }) => ({ id, role: spec.role })),
    }));
    expect(state).toEqual({
      name: 'test',
      networks: ['ingress'],
      nodes: [{ id: manager.nodeId, role: 'manager' }],
    });
    const worker = await agent(tokens(manager).worker, cluster.addr(manager.nodeId));
    await until('the worker is ready', () =>
      manager.view((tx) => tx.get('node', worker.node.nodeId)?.status.state === 'ready'),
    );
    expect(manager.view((tx) => tx.get('node', worker.node.nodeId)?.spec.role)).toBe('worker');
    await until('the worker knows the ingress network', () =>
      [...worker.known].some((key) => key.startsWith('network:')),
    );
  });

  test('rejects invalid tokens, and limits a worker certificate to sessions and renewal', async () => {
    cluster = new TestCluster();
    const manager = await cluster.bootstrap();
    const addr = cluster.addr(manager.nodeId);
    const { csrPem } = await newNodeKey();
    const forged = `${tokens(manager).manager.slice(0, -1)}${tokens(manager).manager.endsWith('0') ? '1' : '0'}`;
    expect(await requestCertificate(addr, { token: forged, csrPem })).toMatchObject({
      t: 'refused',
      error: { code: 'permission_denied' },
    });
    expect(await requestCertificate(addr, { token: 'nonsense', csrPem })).toMatchObject({
      t: 'refused',
      error: { code: 'invalid_argument' },
    });
    const worker = await cluster.joinNode(tokens(manager).worker, addr);
    await expect(
      dialChannel({
        addr,
        endpoint: RPC_ENDPOINTS.followers,
        tls: worker.tls,
        clusterId: worker.clusterId,
        query: { kind: 'forward' },
      }),
    ).rejects.toThrow();
    await expect(
      dialChannel({
        addr,
        endpoint: { ...RPC_ENDPOINTS.followers, path: '/raft' },
        tls: worker.tls,
        clusterId: worker.clusterId,
      }),
    ).rejects.toThrow();
    // A renewal issues the role in the store, not the role of the token.
    const renewed = await requestCertificate(addr, { csrPem, token: tokens(manager).manager }, worker.tls);
    expect(renewed).toMatchObject({ t: 'certificate', role: 'worker', nodeId: worker.nodeId });
  });

  test('rejects a join token after its rotation', async () => {
    cluster = new TestCluster();
    const manager = await cluster.bootstrap();
    const before = tokens(manager).worker;
    const { value } = await manager.rotateJoinToken(context(), 'worker');
    expect(tokens(manager).worker).toBe(value);
    await expect(cluster.joinNode(before, cluster.addr(manager.nodeId))).rejects.toThrow('valid join token');
    await cluster.joinNode(value, cluster.addr(manager.nodeId));
  });
});

describe('tasks', () => {
  test('are dispatched to their node and reported as running; a node can only report its own tasks', async () => {
    cluster = new TestCluster();
    const manager = await cluster.bootstrap();
    const addr = cluster.addr(manager.nodeId);
    const [first, second] = await Promise.all([
      agent(tokens(manager).worker, addr),
      agent(tokens(manager).worker, addr),
    ]);
    await until('both have a session', () => first.isConnected && second.isConnected);
    await manager.update(context(), (tx) => tx.create('task', newTask('t1', first.node.nodeId)));
    await until('the task runs', () =>
      manager.view((tx) => tx.get('task', 't1')?.status.state === 'running'),
    );
    expect(second.tasks.size).toBe(0);
    await until('the report is acknowledged', () => first.acked > 0);
    second.send({
      t: 'status',
      batch: 1000,
      updates: [{ taskId: 't1', status: { state: 'failed', atMs: 1, message: 'not mine' } }],
    });
    await until('the foreign report is acknowledged', () => second.acked > 0);
    expect(manager.view((tx) => tx.get('task', 't1')?.status.state)).toBe('running');
    await manager.update(context(), (tx) => tx.patch('task', 't1', { desiredState: 'shutdown' }));
    await until('the task is shut down', () =>
      manager.view((tx) => tx.get('task', 't1')?.status.state === 'shutdown'),
    );
    await manager.update(context(), (tx) => tx.remove('task', 't1'));
    await until('the node has forgotten it', () => first.tasks.size === 0);
  });

  test('marks a silent node down after the grace period, and ready when it reconnects', async () => {
    cluster = new TestCluster();
    const manager = await cluster.bootstrap();
    const worker = await agent(tokens(manager).worker, cluster.addr(manager.nodeId));
    await until('session', () => worker.isConnected);
    const stateOf = (): string | undefined =>
      manager.view((tx) => tx.get('node', worker.node.nodeId)?.status.state);
    worker.stop();
    await until('the node is down', () => stateOf() === 'down', 6_000);
    const reconnected = new FakeAgent(worker.node, [cluster.addr(manager.nodeId)]);
    agents.push(reconnected);
    void reconnected.run();
    await until('the node is back', () => stateOf() === 'ready');
    expect(manager.view((tx) => tx.get('node', worker.node.nodeId)?.sessionEpoch)).toBe(2);
  });
});

test('the leader requests usage reports from its agents', async () => {
  cluster = new TestCluster();
  const manager = await cluster.bootstrap();
  const addr = cluster.addr(manager.nodeId);
  const { worker } = tokens(manager);
  const reporter = await agent(worker, addr, SESSION_LEVEL);
  await until('the leader asks', () => reporter.received.some(({ t }) => t === 'measure'));
  reporter.send({
    t: 'usage',
    host: packMetrics(HOST_METRICS, [{ cpus: 4 }]),
    taskIds: ['a'],
    tasks: packMetrics(TASK_METRICS, [{ pids: 3 }]),
  });
  await until('the report is there', () => manager.usage().node(reporter.node.nodeId) !== undefined);
  expect(manager.usage().task(reporter.node.nodeId, 'a')?.figures).toEqual({ pids: 3 });
});

describe('three managers', () => {
  test('replicate state, forward requests, and fail over when the leader is lost', async () => {
    cluster = new TestCluster();
    const group = cluster;
    const first = await group.bootstrap();
    const second = await group.join(tokens(first).manager, group.addr(first.nodeId));
    const third = await group.join(tokens(first).manager, group.addr(first.nodeId));
    const worker = await agent(tokens(first).worker, group.addr(second.nodeId));
    await until('three voters', () => first.status().managers.length === 3);
    await until('session with the leader', () => worker.isConnected);

    first.onForwardedRequest((request, fromNodeId) =>
      Promise.resolve({
        status: 200,
        headers: { 'x-skep-rev': String(first.appliedRev()) },
        body: Buffer.from(`${request.method} ${request.path} from ${fromNodeId}`),
      }),
    );
    const response = await second.forward({ method: 'POST', path: '/api/v1/x', headers: {} });
    expect(Buffer.from(response.body).toString()).toBe(`POST /api/v1/x from ${second.nodeId}`);
    expect(second.appliedRev()).toBeGreaterThanOrEqual(Number(response.headers['x-skep-rev']));
    await expect(second.update(context(), () => undefined)).rejects.toMatchObject({ code: 'not_leader' });

    await first.update(context(), (tx) => tx.create('task', newTask('t1', worker.node.nodeId)));
    await until('the task runs on every manager', () =>
      [first, second, third].every((manager) =>
        manager.view((tx) => tx.get('task', 't1')?.status.state === 'running'),
      ),
    );
    await group.stop(first.nodeId);
    const next = await group.leader();
    await next.update(context(), (tx) => tx.create('task', newTask('t2', worker.node.nodeId)));
    await until('a task of the new leader runs', () =>
      next.view((tx) => tx.get('task', 't2')?.status.state === 'running'),
    );
  });

  test("each returns the leader's address to an agent, and only the leader locates images", async () => {
    cluster = new TestCluster();
    const group = cluster;
    const first = await group.bootstrap();
    const second = await group.join(tokens(first).manager, group.addr(first.nodeId));
    const worker = await group.joinNode(tokens(first).worker, group.addr(first.nodeId));
    await until('two voters', () => second.status().managers.length === 2);
    for (const manager of [first, second]) {
      const channel = await dialChannel({
        addr: group.addr(manager.nodeId),
        endpoint: RPC_ENDPOINTS.session,
        tls: worker.tls,
        clusterId: worker.clusterId,
      });
      const response = new Promise<ManagerMessage>((resolve) => {
        channel.onFrame((frame) => {
          resolve(decodeFrame(ManagerMessage, frame));
        });
      });
      channel.send(encodeFrame({ t: 'whoLeads' } satisfies AgentMessage));
      const { managers, ...rest } = (await response) as Extract<ManagerMessage, { t: 'leader' }>;
      expect(rest).toEqual({ t: 'leader', leaderAddr: group.addr(first.nodeId) });
      expect(managers).toHaveLength(2);
      channel.close();
    }
    const holder = await agent(tokens(first).worker, group.addr(first.nodeId), SESSION_LEVEL);
    await until('the holder has a session', () => holder.isConnected);
    const image = {
      id: 'sha256:a',
      manifest: 'sha256:b',
      names: ['docker.io/library/app:latest'],
      digests: [],
    };
    holder.send({ t: 'images', port: 7946, images: [{ ...image, platform: 'linux/amd64', sizeBytes: 1 }] });
    const request = {
      t: 'findImage',
      image: 'app',
      failedNodes: [],
      hasRegistryFailed: false,
    };
    const atLeader = await imageClient(worker, group.addr(first.nodeId));
    const atFollower = await imageClient(worker, group.addr(second.nodeId));
    const { nodeId } = holder.node;
    const found = { t: 'nodes', manifest: 'sha256:b', sources: [{ nodeId, addr: '127.0.0.1:7946' }] };
    await expect.poll(() => atLeader(request), { timeout: 10_000 }).toEqual(found);
    const error = { code: 'not_leader', details: { leaderAddr: group.addr(first.nodeId) } };
    expect(await atFollower(request)).toMatchObject({ t: 'refused', error });
  });

  test('resolve the outcome of an in-doubt request after the leader is lost', async () => {
    cluster = new TestCluster();
    const group = cluster;
    const first = await group.bootstrap();
    const second = await group.join(tokens(first).manager, group.addr(first.nodeId));
    const third = await group.join(tokens(first).manager, group.addr(first.nodeId));
    await until('three voters', () => third.status().managers.length === 3);
    let arrived = 0;
    first.onForwardedRequest(async ({ headers }) => {
      if (headers['x-request-id'] === 'made') {
        await first.update({ ...context(), requestId: 'made' }, (tx) =>
          tx.create('task', newTask('t1', second.nodeId)),
        );
      }
      arrived += 1;
      return new Promise(() => undefined);
    });
    const outcomes = ['made', 'notMade'].map((id) =>
      second
        .forward({ method: 'POST', path: '/api/v1/x', headers: { 'x-request-id': id } })
        .then(String, (error: unknown) => error),
    );
    await until('both are at the leader', () => arrived === 2);
    await group.stop(first.nodeId);
    const [created, notCreated] = await Promise.all(outcomes);
    expect(created).toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('was applied') as string,
    });
    expect(notCreated).toMatchObject({ code: 'unavailable', details: { isSent: false } });
  });

  test('reject a delayed forwarded change in a later term, even under the same leader', async () => {
    cluster = new TestCluster();
    const group = cluster;
    const first = await group.bootstrap();
    const second = await group.join(tokens(first).manager, group.addr(first.nodeId));
    await group.join(tokens(first).manager, group.addr(first.nodeId));
    await until('three voters', () => first.status().managers.length === 3);
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    let change: Promise<unknown> | undefined;
    first.onForwardedRequest(async () => {
      await released;
      change = first.update({ ...context(), requestId: 'held-up' }, (tx) =>
        tx.create('task', newTask('t1', second.nodeId)),
      );
      await change;
      return { status: 200, headers: {}, body: new Uint8Array(0) };
    });
    const headers = { 'x-request-id': 'held-up' };
    const outcome = second.forward({ method: 'POST', path: '/api/v1/x', headers }).catch(() => undefined);
    await first.transferLeadership(second.nodeId);
    await until('the second leads', () => second.status().isLeader);
    await second.transferLeadership(first.nodeId);
    await until('the first leads again', () => first.status().isLeader);
    release();
    await until('the change was tried', () => change !== undefined);
    await expect(change).rejects.toMatchObject({ code: 'not_leader' });
    expect(first.view((tx) => tx.get('task', 't1'))).toBeUndefined();
    await outcome;
  });

  test('remove a demoted manager from the Raft group, but never the last one', async () => {
    cluster = new TestCluster();
    const first = await cluster.bootstrap();
    const second = await cluster.join(tokens(first).manager, cluster.addr(first.nodeId));
    const third = await cluster.join(tokens(first).manager, cluster.addr(first.nodeId));
    await until('all reachable', () =>
      first.view(
        (tx) => tx.list('node').filter(({ manager }) => manager?.reachability === 'reachable').length === 3,
      ),
    );
    await first.demoteNode(context(), third.nodeId);
    await until('two members', () => first.status().managers.length === 2);
    await until('the node is no manager', () =>
      first.view((tx) => tx.get('node', third.nodeId)?.manager === undefined),
    );
    // Its certificate still has the manager role, but it may neither rejoin nor act as a manager.
    const folder = cluster.folder(third.nodeId);
    await cluster.stop(third.nodeId);
    await expect(cluster.rejoin(folder, cluster.addr(first.nodeId))).rejects.toThrow(
      'does not have the manager role',
    );
    const tls = cluster.tlsIn(folder);
    const channel = await dialChannel({
      addr: cluster.addr(first.nodeId),
      endpoint: RPC_ENDPOINTS.followers,
      tls,
      clusterId: first.status().clusterId,
      query: { kind: 'forward' },
    });
    await new Promise<void>((resolve) => {
      channel.onClose(() => {
        resolve();
      });
    });
    await first.demoteNode(context(), second.nodeId);
    await until('one member', () => first.status().managers.length === 1);
    await expect(first.demoteNode(context(), first.nodeId)).rejects.toThrow(
      'attempting to demote the last manager of the swarm',
    );
  });
});

test('a restarted manager has replayed its log when start() returns, even without a quorum', async () => {
  const group = (cluster = new TestCluster());
  const first = await group.bootstrap();
  const second = await group.join(tokens(first).manager, group.addr(first.nodeId));
  await until('two voters', () => first.status().managers.filter(({ isLearner }) => !isLearner).length === 2);
  const create = (id: string) => first.update(context(), (tx) => tx.create('task', newTask(id, 'nowhere')));
  const results = await Promise.all(Array.from({ length: 100 }, (_, index) => create(`t${String(index)}`)));
  // The commit index reaches the disk with the next entry.
  await create('last');
  await group.stop(second.nodeId);
  await group.stop(first.nodeId);
  const restarted = await group.restart(first.nodeId);
  expect(restarted.appliedRev()).toBeGreaterThanOrEqual(Math.max(...results.map(({ rev }) => rev)));
});

test('concurrent updates lose no writes, and 400 complete within 10 s', async () => {
  cluster = new TestCluster();
  const manager = await cluster.bootstrap();
  const startMs = Date.now();
  await Promise.all(
    Array.from({ length: 400 }, (_, index) =>
      manager
        .update(context(), (tx) => {
          const counted = tx.get('node', manager.nodeId);
          // Every tenth update modifies the same object and must not overwrite the others.
          if (index % 10 === 0 && counted !== undefined) {
            const labels = { ...counted.spec.labels, [`k${String(index)}`]: 'v' };
            tx.update('node', { ...counted, spec: { ...counted.spec, labels } });
          }
          tx.create('task', newTask(`t${String(index)}`, manager.nodeId));
        })
        .catch((error: unknown) => {
          throw new Error(`update ${String(index)}: ${String(error)}`);
        }),
    ),
  );
  const durationMs = Date.now() - startMs;
  expect(manager.view((tx) => tx.count('task'))).toBe(400);
  expect(Object.keys(manager.view((tx) => tx.get('node', manager.nodeId)?.spec.labels) ?? {})).toHaveLength(
    40,
  );
  expect(durationMs).toBeLessThan(10_000);
});
