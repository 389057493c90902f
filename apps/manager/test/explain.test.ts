import { afterAll, beforeAll, expect, test } from 'vitest';

import type { QueryOf } from '@skep/contract';
import { describeEvent } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const FRENCH = { 'accept-language': 'fr-FR,fr;q=0.9,en;q=0.5' };

let cluster: FakeCluster;
let server: TestApiServer;
let admin: Record<string, string>;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
  admin = await server.bearer('admin');
  const { item } = await server.client(admin).call('createService', {
    body: {
      name: 'web',
      task: {
        container: { image: 'nginx:1.27' },
        placement: { constraints: ['node.labels.disk==nvme'] },
      },
      mode: { type: 'replicated', replicas: 1 },
    },
  });
  cluster.commit((tx) =>
    tx.create('task', {
      id: 'waits',
      serviceId: item.id,
      serviceName: 'web',
      slot: 1,
      spec: item.spec.task,
      specVersion: item.specVersion,
      status: {
        state: 'pending',
        atMs: tx.nowMs,
        message: '',
        reason: { code: 'sched.constraint', params: { constraint: 'node.labels.disk==nvme' } },
      },
      desiredState: 'running',
      networks: [],
    }),
  );
});

afterAll(async () => {
  await server.stop();
});

test('explains a pending task in the language of the request', async () => {
  const params = { task: 'waits' };
  const { why } = await server.client(admin).call('getTask', { params });
  expect(why).toMatchObject({
    code: 'sched.constraint',
    headline: 'No node satisfies the constraint node.labels.disk==nvme.',
    command: 'swarm node update --label-add disk=nvme NODE',
  });
  const french = await server.client({ ...admin, ...FRENCH }).call('getTask', { params });
  expect(french.why?.headline).toBe('Aucun nœud ne satisfait la contrainte node.labels.disk==nvme.');
});

test('task lists and services include the explanation', async () => {
  const client = server.client(admin);
  const [tasks, service] = await Promise.all([
    client.call('listTasks', {}),
    client.call('getService', { params: { service: 'web' } }),
  ]);
  expect(tasks.items[0]?.why?.code).toBe('sched.constraint');
  expect(service.why).toMatchObject({ code: 'service.unplaced' });
});

test('lists what each node lacks and suggests the smallest change', async () => {
  const explained = await server.client(admin).call('explainService', { params: { service: 'web' } });
  expect(explained).toMatchObject({
    name: 'web',
    taskId: 'waits',
    chain: [{ taskId: 'waits', state: 'pending' }],
    placement: {
      nodes: [{ id: cluster.first.nodeId, reasons: ['Does not satisfy node.labels.disk==nvme.'] }],
      change: "swarm service update --constraint-rm 'node.labels.disk==nvme' web",
    },
  });
  const node = (): Promise<unknown> =>
    server.client(admin).call('explainNode', { params: { node: cluster.first.nodeId } });
  expect(await node()).not.toHaveProperty('why');
  cluster.commit((tx) => {
    const status = { state: 'down', addr: '10.0.0.1' } as const;
    tx.patch('node', cluster.first.nodeId, { status });
  });
  expect(await node()).toMatchObject({ why: { code: 'node.down' } });
});

test('events carry the parameters needed for translation', async () => {
  const { items } = await server.client(admin).call('listEvents', {});
  const reader = { texts: LANGUAGES.fr, time: String };
  expect(items.map((event) => describeEvent(event, reader))).toContainEqual(
    expect.stringMatching(/ a créé le service web\.$/),
  );
});

test('filters events by severity and node', async () => {
  const nodeId = cluster.first.nodeId;
  cluster.commit((tx) => {
    const event = { type: 'event', atMs: tx.nowMs, message: '' } as const;
    const node = { ...event, target: { kind: 'node', id: nodeId } };
    const task = { ...event, target: { kind: 'task', id: 'ended' } };
    tx.record({ ...node, action: 'node.down', severity: 'error' });
    tx.record({ ...node, action: 'node.ready', severity: 'info' });
    tx.record({ ...task, action: 'task.failed', severity: 'warning', attributes: { node: nodeId } });
    tx.record({ ...task, action: 'task.failed', severity: 'warning', attributes: { node: 'elsewhere' } });
  });
  const actions = async (query: QueryOf<'listEvents'>): Promise<string[]> => {
    const { items } = await server.client(admin).call('listEvents', { query });
    return items.map(({ action }) => action);
  };
  expect(await actions({ node: nodeId })).toEqual(['task.failed', 'node.ready', 'node.down']);
  expect(await actions({ node: nodeId, severity: 'error' })).toEqual(['node.down']);
  expect(await actions({ node: nodeId, severity: ['warning', 'error'] })).toEqual([
    'task.failed',
    'node.down',
  ]);
  await expect(actions({ severity: 'grave' as never })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test("explains a global service's task only for its assigned node", async () => {
  cluster.commit((tx) => {
    const pending = tx.get('task', 'waits');
    if (pending !== undefined) {
      const { version: _version, createdAtMs: _created, updatedAtMs: _updated, ...task } = pending;
      tx.create('task', { ...task, id: 'elsewhere', slot: 0, nodeId: 'gone' });
    }
  });
  const explained = await server.client(admin).call('explainTask', { params: { task: 'elsewhere' } });
  expect(explained.placement?.nodes).toEqual([]);
});
