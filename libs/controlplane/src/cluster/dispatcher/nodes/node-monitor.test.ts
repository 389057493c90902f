import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type FailoverOverrides } from '@skep/model';
import { failoverStageOf } from '@skep/orchestrator';
import type { ManagerMessage } from '@skep/wire';
import { expect, test } from 'vitest';

import { MiniCluster } from '../../loops/testing/mini-cluster.ts';
import { NodeMonitor } from './node-monitor.ts';
import { registerNode } from './registration.ts';

const ids = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => `n${String(from + i)}`);

/** The monitor of the leader `n1`, with agents that send heartbeats at different times. */
class Leader {
  readonly cluster = new MiniCluster();
  readonly monitor: NodeMonitor;
  readonly silent = new Set<string>();
  reaches = (_witnessId: string, _nodeId: string) => false;
  isWritable = true;
  readonly #sessions = new Map<string, { level: number; post(message: ManagerMessage): void }>();

  constructor(nodeCount: number, failover: FailoverOverrides = {}) {
    const { cluster } = this;
    cluster.run((tx) => tx.patch('cluster', 'cluster', { failover }));
    this.monitor = new NodeMonitor(
      {
        nodeId: 'n1',
        ...cluster.ports,
        update: (context, fn) =>
          this.isWritable ? cluster.ports.update(context, fn) : Promise.reject(new Error('timeout')),
      },
      { timers: cluster, byNode: this.#sessions, timedOut: (id) => this.#sessions.delete(id) },
    );
    this.monitor.start(cluster.store.view());
    for (const id of ids(1, nodeCount)) {
      cluster.addNode(id);
      this.connect(id);
    }
  }

  connect(nodeId: string): void {
    const epoch = this.cluster.run((tx) => {
      const engine = { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } };
      const description = { ...tx.get('node', nodeId)!.description!, engine };
      return registerNode(tx, { nodeId, hello: { t: 'hello', v: 1, description }, remoteAddress: '' });
    });
    this.silent.delete(nodeId);
    this.monitor.liveness.track(nodeId, this.cluster.nowMs, 3000, epoch);
    this.#sessions.set(nodeId, {
      level: SESSION_LEVEL,
      post: (message) => {
        if (message.t === 'pingPeers' && !this.silent.has(nodeId)) {
          this.monitor.peersAlive(
            nodeId,
            message.nodeIds.filter((id) => this.reaches(nodeId, id)),
          );
        }
      },
    });
  }

  /** Returns the number of nodes at each stage afterwards. */
  async pass(durationMs: number, silence: readonly string[] = []): Promise<Record<string, number>> {
    silence.forEach((id) => this.silent.add(id));
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 200) {
      this.cluster.pass(200);
      [...this.#sessions.keys()]
        .filter((id) => !this.silent.has(id) && (this.cluster.nowMs / 200) % 5 === Number(id.slice(1)) % 5)
        .forEach((id) => this.monitor.liveness.heartbeat(id, this.cluster.nowMs));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const stages = Map.groupBy(this.cluster.store.view().list('node'), failoverStageOf);
    return Object.fromEntries([...stages].map(([stage, nodes]) => [stage, nodes.length]));
  }
}

test.each([
  [1, 5, 'down'],
  [2, 3, 'down'],
  [10, 30, 'down'],
  [3, 6, 'down'],
  [3, 5, 'held'],
  [29, 30, 'held'],
])('%i silent nodes of %i are %s after 3 s', async (silent, total, stage) => {
  const leader = new Leader(total);
  await leader.pass(2000);
  expect(await leader.pass(3200, ids(2, silent + 1))).toEqual({ ready: total - silent, [stage]: silent });
});

test('a node that one peer reaches is disconnected until the timeout', async () => {
  const leader = new Leader(10, { disconnectTimeoutMs: 60_000 });
  leader.reaches = (witnessId) => witnessId === 'n9';
  expect(await leader.pass(62_000, ['n2'])).toEqual({ ready: 9, disconnected: 1 });
  expect(await leader.pass(2000)).toEqual({ ready: 9, down: 1 });
});

test('a disconnected node outlasts a stall of the leader, and is down 3 s after its crash', async () => {
  const leader = new Leader(5);
  leader.reaches = () => true;
  await leader.pass(10_000, ['n2']);
  leader.cluster.jumpClock(20_000);
  expect(await leader.pass(2000)).toEqual({ ready: 4, disconnected: 1 });
  leader.reaches = () => false;
  expect(await leader.pass(3200)).toEqual({ ready: 4, down: 1 });
});

test('disconnected nodes are held after their timeout if they are the majority', async () => {
  const leader = new Leader(5, { disconnectTimeoutMs: 60_000 });
  leader.reaches = () => true;
  expect(await leader.pass(60_000, ids(2, 5))).toEqual({ ready: 1, disconnected: 4 });
  expect(await leader.pass(10_000)).toEqual({ ready: 1, held: 4 });
});

test('after the hold, one node fails over every 10 s', async () => {
  const leader = new Leader(10, { holdTimeoutMs: 60_000 });
  expect(await leader.pass(60_000, ids(2, 8))).toEqual({ ready: 3, held: 7 });
  for (let down = 1; down < 7; down += 1) {
    expect(await leader.pass(10_000)).toEqual({ ready: 3, held: 7 - down, down });
  }
  expect(await leader.pass(10_000)).toEqual({ ready: 3, down: 7 });
});

test('a held node fails over 15 s after the others have returned, also under a new leader', async () => {
  const leader = new Leader(5);
  await leader.pass(30_000, ids(2, 5));
  leader.monitor.stop();
  leader.monitor.start(leader.cluster.store.view());
  ids(1, 4).forEach((id) => leader.connect(id));
  expect(await leader.pass(14_000)).toEqual({ ready: 4, held: 1 });
  expect(await leader.pass(2000)).toEqual({ ready: 4, down: 1 });
});

test('a held node that has just returned still counts when a slower node times out', async () => {
  const leader = new Leader(4);
  await leader.pass(2000);
  expect(await leader.pass(2600, ids(2, 4))).toEqual({ ready: 3, held: 1 });
  leader.connect('n2');
  expect(await leader.pass(800)).toEqual({ ready: 2, held: 2 });
});

test('the return of nodes that have failed over does not delay the failover of another', async () => {
  const leader = new Leader(5);
  await leader.pass(30_000, ids(2, 3));
  await leader.pass(2000, ['n4']);
  ids(2, 3).forEach((id) => leader.connect(id));
  expect(await leader.pass(1200)).toEqual({ ready: 4, down: 1 });
});

test('a mass silence that ends during the timeouts holds the slower nodes', async () => {
  const leader = new Leader(4);
  await leader.pass(2000);
  expect(await leader.pass(2000, ids(2, 4))).toEqual({ ready: 4 });
  leader.connect('n2');
  expect(await leader.pass(1400)).toEqual({ ready: 2, held: 2 });
});

test('nodes that failed long ago do not count towards a hold', async () => {
  const leader = new Leader(5);
  await leader.pass(30_000, ids(2, 3));
  expect(await leader.pass(3200, ['n4'])).toEqual({ ready: 2, down: 3 });
});

test('timeouts of 0 turn off the evidence of peers and the hold', async () => {
  const leader = new Leader(5, { disconnectTimeoutMs: 0, holdTimeoutMs: 0 });
  leader.reaches = () => true;
  expect(await leader.pass(3200, ids(2, 5))).toEqual({ ready: 1, down: 4 });
});

test('a failed write is repeated', async () => {
  const leader = new Leader(3);
  leader.isWritable = false;
  expect(await leader.pass(5000, ['n2'])).toEqual({ ready: 3 });
  leader.isWritable = true;
  expect(await leader.pass(400)).toEqual({ ready: 2, down: 1 });
});
