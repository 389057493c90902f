import { SESSION_LEVEL, SESSION_LEVEL_MIN, type Task, type TaskState } from '@skep/model';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { aCluster } from '../loops/testing/mini-cluster.ts';
import { INDEX_STEP } from './assignment-publisher.ts';
import { DEFERRED_BURST, DEFERRED_INTERVAL_MS } from './flush-scheduler.ts';
import { PublishedState, type Receiver } from './testing/published-state.ts';

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** Each service has a domain, and its tasks are on the ingress network of node n0. */
class Fleet extends PublishedState {
  readonly receivers: Receiver[];

  constructor({ nodes = 2, services = 1, replicas = 2 }) {
    super();
    this.put('cluster', aCluster());
    this.apply({ kind: 'network', index: 0, value: 1 });
    const endpoint = { mode: 'vip' as const, ports: [], virtualIps: [] };
    for (const id of range(nodes).map((index) => `n${String(index)}`)) {
      const status = { state: 'ready', addr: '192.0.2.1' } as const;
      this.put('node', { id, spec: { role: 'worker', availability: 'active' }, status });
    }
    for (const id of range(services).map((index) => `s${String(index)}`)) {
      const mode = { type: 'replicated', replicas } as const;
      const spec = {
        name: id,
        labels: { 'skep.domain': `${id}.test` },
        mode,
        task: { container: { image: 'x' } },
      };
      this.put('service', { id, spec, specVersion: 1, endpoint });
    }
    range(services * replicas).forEach((index) => this.#addTask(index, `s${String(index % services)}`));
    this.receivers = range(nodes).map((index) => this.connect(`n${String(index)}`));
    this.settle();
  }

  /** Delivers everything, and resets the counters. */
  settle(): void {
    this.pass(10_000);
    this.receivers.forEach((receiver) => Object.assign(receiver, { updates: [], bytes: 0 }));
  }

  #addTask(index: number, serviceId: string): void {
    this.put('task', {
      id: `t${String(index)}`,
      serviceId,
      serviceName: serviceId,
      slot: index + 1,
      nodeId: 'n0',
      spec: { container: { image: 'x' } },
      specVersion: 1,
      status: { state: 'assigned', atMs: 0, message: '' },
      desiredState: 'running',
      networks: ['ingress', 'net1'].map((networkId) => ({
        networkId,
        addresses: [`10.1.0.${String(index + 2)}/24`],
      })),
    });
  }

  change(index: number, changes: Partial<Task>): void {
    this.run((tx) => tx.patch('task', `t${String(index)}`, changes));
  }

  report(index: number, state: TaskState): void {
    this.change(index, { status: { state, atMs: 1, message: '' } });
  }

  /** The endpoint of a task, as another node has it. */
  remoteEndpoint(index: number): unknown {
    return this.receivers[1]!.held.get(`endpoint:t${String(index)}/ingress`);
  }

  /** Starts tasks one after the other, within a second. */
  start(count: number): void {
    for (const index of range(count)) {
      this.pass(1000 / count);
      this.report(index, 'running');
    }
  }
}

test.each([20, 80])('%i tasks that start within a second cost another node few messages', (replicas) => {
  const fleet = new Fleet({ replicas });
  fleet.start(replicas);
  fleet.pass(DEFERRED_INTERVAL_MS);
  expect(fleet.receivers[1]!.updates.length).toBeLessThanOrEqual(
    DEFERRED_BURST + 1000 / DEFERRED_INTERVAL_MS,
  );
  expect(range(replicas).map((index) => fleet.remoteEndpoint(index))).toMatchObject(
    range(replicas).map(() => ({ isServing: true })),
  );
});

test('a quiet cluster announces a task at once', () => {
  const fleet = new Fleet({});
  fleet.report(0, 'running');
  fleet.pass(1);
  expect(fleet.remoteEndpoint(0)).toMatchObject({ isServing: true });
});

test.each<[string, number, (fleet: Fleet) => void, unknown]>([
  ['a withdrawal', 2, (fleet) => fleet.change(0, { desiredState: 'shutdown' }), { isServing: false }],
  ['a crash', 2, (fleet) => fleet.report(0, 'failed'), undefined],
  ['the only task of a service', 1, () => undefined, { isServing: true }],
])('under load, %s is not delayed', (_what, replicas, change, expected) => {
  const fleet = new Fleet({ services: 20, replicas });
  fleet.start(20);
  change(fleet);
  fleet.pass(10);
  // The message also includes the deferred changes.
  expect(fleet.remoteEndpoint(19)).toMatchObject({ isServing: true });
  expect({ endpoint: fleet.remoteEndpoint(0) }).toMatchObject({ endpoint: expected });
});

test('the reads and bytes for one task do not grow with the nodes and services', async () => {
  const costOf = async (size: number) => {
    const fleet = new Fleet({ nodes: size, services: size });
    const { total } = await countReads(() => fleet.report(0, 'running'));
    fleet.pass(1);
    return { total, changes: fleet.receivers.at(-1)!.updates.flatMap(({ changes }) => changes).length };
  };
  expect(await costOf(12)).toEqual({ ...(await costOf(3)), changes: 1 });
});

test.each([3, 30])('a new leader does not resend %i routes and their tasks', (services) => {
  const fleet = new Fleet({ services });
  fleet.publisher.rebuild();
  const { held } = fleet.receivers[1]!;
  const resumed = fleet.reconnect(fleet.receivers[1]!);
  fleet.pass(10);
  expect(resumed.held).toEqual(held);
  expect(resumed.updates.flatMap(({ changes }) => changes.map(({ kind }) => kind))).toEqual([
    'logSettings',
    'portSettings',
    'network',
    'proxy',
  ]);
});

test('a new leader indexes many tasks in steps, and sends nothing until it has indexed all', async () => {
  const fleet = new Fleet({ services: 10, replicas: INDEX_STEP / 4 });
  const { held } = fleet.receivers[1]!;
  const { byQuery } = await countReads(() => fleet.publisher.rebuild());
  expect(byQuery['get task']).toBe(INDEX_STEP);
  const resumed = fleet.reconnect(fleet.receivers[1]!);
  fleet.pass(10);
  expect(resumed.updates).toHaveLength(1);
  expect(resumed.held).toEqual(held);
});

test('an upgraded agent gets everything again, because it holds the feed in another form', () => {
  const fleet = new Fleet({});
  const first = fleet.connect('n2', SESSION_LEVEL_MIN);
  fleet.pass(10);
  const second = fleet.reconnect(first, SESSION_LEVEL);
  fleet.pass(10);
  expect(second.updates.map(({ mode, retained }) => [mode, retained])).toEqual([['complete', undefined]]);
});

test('a node without a proxy gets nothing about a service that has only a domain', () => {
  const fleet = new Fleet({});
  fleet.put('cluster', {
    ...aCluster(),
    proxy: { httpPort: 80, httpsPort: 443, trustedProxies: [], nodeLabel: 'edge' },
  });
  fleet.settle();
  fleet.start(2);
  fleet.pass(1000);
  expect(fleet.receivers[1]!.updates).toEqual([]);
  expect(
    [...fleet.receivers[1]!.held.keys()].filter((key) => /^(endpoint|service|routes)/.test(key)),
  ).toEqual([]);
});

test.each(['service', 'node'] as const)(
  'with projects, a changed %s does not read all nodes',
  async (kind) => {
    const costOf = async (nodes: number) => {
      const fleet = new Fleet({ nodes });
      fleet.put('project', { id: 'team', name: 'team' });
      fleet.settle();
      const { total } = await countReads(() =>
        fleet.run((tx) =>
          kind === 'service'
            ? tx.patch(kind, 's0', { specVersion: 2 })
            : tx.patch(kind, 'n1', { status: { state: 'down', addr: '192.0.2.1' } }),
        ),
      );
      return total;
    };
    expect(await costOf(12)).toBe(await costOf(3));
  },
);
