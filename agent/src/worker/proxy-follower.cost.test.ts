import assert from 'node:assert';

import fc from 'fast-check';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';

import { CONSOLE_ROUTE_ID } from '@skep/model';
import type { AssignmentChange, WireEndpoint, WireRoutes } from '@skep/wire';

import { NodeProxy } from '../proxy/node-proxy.ts';
import { noChange } from '../proxy/plan/proxy-input.ts';
import { ServerFinder } from '../proxy/plan/servers.ts';
import { assignment, endpoint, owner } from '../proxy/testing/assignments.ts';
import { FAKE_RUN_DIR, FakeHaproxy } from '../proxy/testing/fake-haproxy.ts';
import { ProxyFollower } from './proxy-follower.ts';
import { applyAssignments, emptyAssignmentState } from './state/assignment-state.ts';
import type { WorkerOptions } from './worker-options.ts';

const log = pino({ level: 'silent' });
const INGRESS = {
  id: 'ingress',
  name: '',
  vni: 1,
  subnets: [],
  isInternal: false,
  isIngress: true,
  isAttachable: false,
};

const putRoutes = (id: string, parts: Partial<WireRoutes> = {}): AssignmentChange => ({
  op: 'put',
  kind: 'routes',
  id,
  value: { ...owner(id, { '': `${id}.test` }), ...parts },
});
const putEndpoint = (value: WireEndpoint): AssignmentChange => ({
  op: 'put',
  kind: 'endpoint',
  id: value.id,
  value,
});

function putCertificate(id: string, host: string, chainPem: string): AssignmentChange {
  const bundle = { hosts: [host], chainPem, keyPem: 'key', notAfterMs: Number(chainPem) };
  return { op: 'put', kind: 'certificate', id, value: { id, source: 'internal', bundle } };
}
const putPeer = (nodeId: string, isReady: boolean): AssignmentChange => ({
  op: 'put',
  kind: 'peer',
  id: nodeId,
  value: { nodeId, hostname: nodeId, addr: '192.0.2.1', isReady },
});

/** The follower and the real proxy of a node, over a fake HAProxy. */
class Node {
  readonly haproxy = new FakeHaproxy();
  readonly proxy: NodeProxy;
  readonly follower: ProxyFollower;
  managers = [{ nodeId: 'a', addr: '192.0.2.1:2377' }];
  readonly #state = emptyAssignmentState();
  #check: (() => void) | undefined;

  constructor() {
    const ignore = (): void => undefined;
    this.proxy = new NodeProxy({
      haproxy: this.haproxy,
      runDir: FAKE_RUN_DIR,
      logDir: FAKE_RUN_DIR,
      user: () => ({ name: 'proxy', uid: 0, gid: 0 }),
      adopt: ignore,
      conditions: { set: ignore },
      timers: { after: (delayMs, run) => ((this.#check = delayMs === 1000 ? run : this.#check), ignore) },
      log,
    });
    this.follower = new ProxyFollower({
      proxy: this.proxy,
      state: () =>
        ({ nodeId: 'self', advertiseAddr: '127.0.0.1', managers: this.managers }) as unknown as ReturnType<
          WorkerOptions['state']
        >,
      identity: () => Promise.resolve({ caPem: '', certificatePem: '', keyPem: '' }),
    });
  }

  static async with(changes: AssignmentChange[]): Promise<Node> {
    const node = new Node();
    await node.assign([
      { op: 'put', kind: 'proxy', id: 'proxy', value: assignment().settings },
      { op: 'put', kind: 'network', id: 'ingress', value: INGRESS },
      ...changes,
    ]);
    return node;
  }

  async assign(changes: AssignmentChange[]): Promise<void> {
    const update = { t: 'assignments', mode: 'incremental', resultsIn: '', changes } as const;
    applyAssignments(this.#state, update);
    this.follower.assigned(this.#state, update);
    await this.follower.applied();
  }

  /** Runs the periodic check. */
  async check(): Promise<void> {
    this.#check?.();
    await this.proxy.followChange(noChange());
  }
}

const withDomains = (count: number): Promise<Node> =>
  Node.with(
    Array.from({ length: count }, (_, index) => [
      putRoutes(`s${String(index)}`),
      putEndpoint(endpoint(`s${String(index)}`, `10.0.0.${String(index)}`)),
    ]).flat(),
  );

async function costOf(node: Node, change: () => unknown) {
  const planned = vi.spyOn(ServerFinder.prototype, 'serversOf');
  Object.assign(node.haproxy.counts, { commands: 0, reloads: 0, fileWrites: 0 });
  await change();
  await node.follower.applied();
  const backends = planned.mock.calls.length;
  planned.mockRestore();
  return { ...node.haproxy.counts, backends };
}

test.each([10, 100])('with %i domains, a task costs only its own backend', async (count) => {
  const node = await withDomains(count);
  const task = endpoint('s1', '10.0.1.1');
  const own = { commands: 2, reloads: 0, fileWrites: 0, backends: 1 };
  const nothing = { commands: 0, reloads: 0, fileWrites: 0, backends: 0 };
  expect(await costOf(node, () => node.assign([putEndpoint(task)]))).toEqual(own);
  expect(await costOf(node, () => node.assign([{ op: 'remove', kind: 'endpoint', id: task.id }]))).toEqual(
    own,
  );
  const unrelated: AssignmentChange[] = [
    putEndpoint(endpoint('other', '10.0.1.2')),
    { op: 'put', kind: 'network', id: 'net1', value: { ...INGRESS, id: 'net1', isIngress: false } },
    { op: 'remove', kind: 'service', id: 'other' },
  ];
  expect(await costOf(node, () => node.assign(unrelated))).toEqual(nothing);
  expect(await costOf(node, () => node.follower.managersChanged())).toEqual(nothing);
  // The files follow once for all changes.
  expect(await costOf(node, () => node.check())).toEqual({ ...nothing, fileWrites: 1 });
  expect(await costOf(node, () => node.check())).toEqual(nothing);
});

test('a route, a certificate and a node cost the same with 10 and 100 domains', async () => {
  const costsWith = async (count: number) => {
    const node = await withDomains(count);
    const updates: AssignmentChange[][] = [
      [putRoutes('new'), putPeer('other', true), putEndpoint(endpoint('new', '10.0.1.1', 'other'))],
      [putCertificate('new', 'new.test', '1')],
      [putPeer('other', false)],
      [{ op: 'remove', kind: 'routes', id: 'new' }],
    ];
    const costs = [];
    for (const changes of updates) {
      costs.push(await costOf(node, () => node.assign(changes)));
    }
    return costs;
  };
  expect(await costsWith(100)).toEqual(await costsWith(10));
});

test('with a console domain, only another list of managers plans the proxy again', async () => {
  const node = await withDomains(10);
  await node.assign([putRoutes(CONSOLE_ROUTE_ID)]);
  const backendsAfter = async (managers: Node['managers']): Promise<number> => {
    node.managers = managers;
    return (await costOf(node, () => node.follower.managersChanged())).backends;
  };
  const moved = [{ nodeId: 'a', addr: '192.0.2.2:2377' }];

  // Each response of a leader search has the list.
  expect(await backendsAfter(structuredClone(node.managers))).toBe(0);
  expect(await backendsAfter(moved)).toBeGreaterThan(0);
  expect(await backendsAfter(structuredClone(moved))).toBe(0);
});

test('the files get the last change before swarmd exits', async () => {
  const node = await withDomains(1);
  await node.assign([putEndpoint(endpoint('s0', '10.0.1.1'))]);
  await node.proxy.close();
  await node.haproxy.process.reload();
  expect(node.haproxy.targets).toEqual(['http0 10.0.0.0:80', 'http0 10.0.1.1:80']);
});

test('the proxy is reloaded if it rejects the change of a task', async () => {
  const node = await withDomains(1);
  vi.spyOn(node.haproxy.api, 'send')
    .mockResolvedValueOnce('New server registered.')
    .mockResolvedValueOnce('error');
  await node.assign([putEndpoint(endpoint('s0', '10.0.1.1'))]);
  expect([node.haproxy.counts.reloads, node.haproxy.targets]).toEqual([
    2,
    ['http0 10.0.0.0:80', 'http0 10.0.1.1:80'],
  ]);
});

test('incremental changes reach the state of a complete plan', async () => {
  const taskChange = fc
    .record({
      index: fc.nat(8),
      nodeId: fc.constantFrom('self', 'down'),
      parts: fc.constantFrom<(Partial<WireEndpoint> | undefined)[]>(
        undefined,
        {},
        { isServing: false },
        { isServing: false, isLost: true },
        { isServing: false, isAwaitingPort: true },
        { isServing: false, role: 'trial' },
        { networkId: 'net1' },
      ),
    })
    .map(({ index, nodeId, parts }): AssignmentChange => {
      const task = endpoint(`s${String(index % 3)}`, `10.0.0.${String(index)}`, nodeId);
      return parts === undefined
        ? { op: 'remove', kind: 'endpoint', id: task.id }
        : putEndpoint({ ...task, ...parts });
    });
  const serviceId = fc.constantFrom('s0', 's1', 's2');
  const host = fc.constantFrom('s0.test', 's1.test', 's2.test', '*.test');
  const labels = fc.constantFrom<Record<string, string>[]>(
    ...[{}, {}, { '.port': '81' }, { '.compress': 'true' }, { '.protocol': 'h2c' }, { '-b': 's0.test/b' }],
    ...[{ '.allow': '192.0.2.0/24' }, { '.forward-auth': 's0.test/b', '.forward-auth-path': '/' }],
  );
  const parts = fc.constantFrom<Partial<WireRoutes>[]>(
    {},
    {},
    {},
    { access: { project: 'p' } },
    { trial: { weight: 10 } },
  );
  const change = fc.oneof(
    taskChange,
    fc
      .tuple(serviceId, host, labels, parts)
      .map(([id, name, options, more]) => putRoutes(id, { ...owner(id, { '': name, ...options }), ...more })),
    fc
      .tuple(serviceId, host, fc.nat(99))
      .map(([id, name, age]) => putCertificate(id, name, `${String(age)}${id.slice(1)}`)),
    fc
      .tuple(fc.constantFrom('routes', 'certificate'), serviceId)
      .map(([kind, id]): AssignmentChange => ({ op: 'remove', kind, id })),
    fc.boolean().map((isReady) => putPeer('down', isReady)),
  );
  const isolation = { projects: ['p'], olderNodes: [], nodeAddresses: {}, proxyPorts: [] };
  const stateOf = ({ haproxy: { targets, map, certificates } }: Node) => ({
    targets,
    map,
    certificates: new Map(certificates),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(fc.array(change, { maxLength: 3 }), { maxLength: 10 }), async (updates) => {
      const node = await Node.with([
        ...['s0', 's1', 's2'].map((id) => putRoutes(id)),
        { op: 'put', kind: 'isolation', id: 'cluster', value: isolation },
      ]);
      for (const changes of updates) {
        await node.assign(changes);
      }
      const incremental = stateOf(node);
      await node.check();
      await node.haproxy.process.reload();
      assert.deepStrictEqual(stateOf(node), incremental, 'the files differ');
      await costOf(node, () => node.follower.refresh());
      await node.haproxy.process.reload();
      assert.deepStrictEqual(stateOf(node), incremental);
    }),
    { numRuns: 60 },
  );
});
