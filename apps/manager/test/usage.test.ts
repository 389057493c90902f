import { afterEach, beforeEach, expect, test } from 'vitest';

import type { QueryOf } from '@skep/contract';
import type { Measured, UsageView } from '@skep/controlplane';

import { FakeCluster, type FakeManager } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const NODE = { cpus: 4, memoryBytes: 1000, memoryFreeBytes: 250, diskBytes: 500, diskFreeBytes: 100 };

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  cluster.commit((tx) => {
    const limited = {
      container: { image: 'nginx' },
      resources: { limits: { memoryBytes: 2 ** 23 }, reservations: { memoryBytes: 2 ** 22 } },
    };
    for (const name of ['web', 'idle']) {
      const spec = { name, task: limited, mode: { type: 'replicated', replicas: 2 } } as const;
      tx.create('service', { id: name, spec, specVersion: 1 });
    }
    for (const [index, state] of (['running', 'running', 'running', 'failed'] as const).entries()) {
      tx.create('task', {
        id: `web-${String(index + 1)}`,
        serviceId: 'web',
        serviceName: 'web',
        slot: index + 1,
        nodeId: cluster.first.nodeId,
        spec: limited,
        specVersion: 1,
        status: { state, atMs: tx.nowMs, message: '' },
        desiredState: 'running',
        networks: [],
      });
    }
  });
  cluster.first.usageView = usageViewOf(cluster.first, {
    'web-1': {
      figures: { memoryBytes: 10, pids: 2, cpuSecondsTotal: 7 },
      perSecond: { cpuSecondsTotal: 0.5 },
    },
    'web-2': { figures: { memoryBytes: 30, pids: 1, oomKillsTotal: 1 }, perSecond: {} },
  });
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

type TaskSample = Pick<NonNullable<ReturnType<UsageView['task']>>, 'figures' | 'perSecond'>;

function usageViewOf(manager: FakeManager, tasks: Readonly<Record<string, TaskSample>>): UsageView {
  const now = { atMs: 1_700_000_000_000, everyMs: 10_000 };
  const of = <F>(sample: Pick<Measured<F>, 'figures' | 'perSecond'> | undefined): Measured<F> | undefined =>
    sample && { ...now, ...sample };
  return {
    route: () => undefined,
    requests: () => undefined,
    node: (nodeId) =>
      nodeId === manager.nodeId ? of({ figures: NODE, perSecond: { cpuSecondsTotal: 1.5 } }) : undefined,
    task: (nodeId, taskId) => (nodeId === manager.nodeId ? of(tasks[taskId]) : undefined),
  };
}

test("every manager serves the leader's usage, and omits unknown values", async () => {
  const client = follower.client(await leader.bearer('viewer'));
  const { items } = await client.call('listNodeUsage', {});
  expect(items).toMatchObject([
    {
      name: 'manager-1',
      state: 'ready',
      tasks: 3,
      memoryReservedBytes: 3 * 2 ** 22,
      usage: { cpus: 4, cpusUsed: 1.5, memoryBytes: 1000, memoryUsedBytes: 750, diskUsedBytes: 400 },
    },
    { name: 'manager-2', tasks: 0 },
  ]);
  expect(items[0]?.usage).not.toHaveProperty('load1');
  expect(items[1]).not.toHaveProperty('use');
});

test('the usage of a service is the sum of its measured running tasks', async () => {
  const { items } = await leader.local().call('listServiceUsage', {});
  expect(items.map(({ name, tasks, tasksMeasured }) => [name, tasks, tasksMeasured])).toEqual([
    ['idle', 0, 0],
    ['web', 3, 2],
  ]);
  expect(items[0]).not.toHaveProperty('use');
  expect(items[1]?.usage).toMatchObject({ cpusUsed: 0.5, memoryUsedBytes: 40, pids: 3 });
  expect(items[1]?.usage).not.toHaveProperty('sentBytesPerSecond');
});

test('filters tasks and sorts them by any metric', async () => {
  const client = leader.local();
  const names = async (query: QueryOf<'listTaskUsage'>): Promise<string[]> =>
    (await client.call('listTaskUsage', { query })).items.map(({ name }) => name);
  expect(await names({})).toEqual(['web.1', 'web.2', 'web.3']);
  expect(await names({ sort: 'memoryUsedBytes' })).toEqual(['web.2', 'web.1', 'web.3']);
  expect(await names({ sort: 'pids', limit: 1 })).toEqual(['web.1']);
  expect(await names({ service: ['web'], node: ['manager-1'], name: ['web.2'] })).toEqual(['web.2']);
  expect(await names({ service: ['idle'] })).toEqual([]);
  expect(await names({ node: ['manager-2'] })).toEqual([]);
  const { items } = await client.call('listTaskUsage', { query: { name: ['web.3'] } });
  expect(items).toMatchObject([{ nodeName: 'manager-1', memoryLimitBytes: 2 ** 23 }]);
  expect(items[0]).not.toHaveProperty('use');
});

test('names a leader that is too old to serve usage', async () => {
  cluster.first.handler = () =>
    Promise.resolve({ status: 404, headers: {}, body: Buffer.from('{"code":"not_found"}') });
  const response = follower.client(await leader.bearer('viewer')).call('listNodeUsage', {});
  await expect(response).rejects.toMatchObject({
    code: 'unimplemented',
    message: expect.stringContaining('upgrade manager-1') as string,
  });
  const metrics = await follower.request('GET', '/metrics', { headers: await leader.bearer('viewer') });
  expect([metrics.status, metrics.text.includes('skep_node_cpus{')]).toEqual([200, false]);
});

test('every manager exports the same Prometheus metrics', async () => {
  const headers = await leader.bearer('viewer');
  const scrape = async (server: TestApiServer): Promise<string[]> =>
    (await server.request('GET', '/metrics', { headers })).text
      .split('\n')
      .filter((line) => /^skep_(node_(cpu|mem)|task_(cpu|mem|oom))/.test(line));
  const labels = `service="web",task="web.1",task_id="web-1",node="manager-1"`;
  const lines = await scrape(leader);
  expect(lines).toContain(
    `skep_node_memory_avail_bytes{node="manager-1",node_id="${cluster.first.nodeId}"} 250`,
  );
  expect(lines).toContain(`skep_task_cpu_seconds_total{${labels}} 7`);
  expect(lines).toContain(`skep_task_memory_limit_bytes{${labels}} 8388608`);
  expect(lines.filter((line) => line.includes('web-3'))).toEqual([]);
  expect(await scrape(follower)).toEqual(lines);
  // A second scrape does not count anything twice.
  expect(await scrape(leader)).toEqual(lines);
  cluster.first.usageView = {
    node: () => undefined,
    task: () => undefined,
    route: () => undefined,
    requests: () => undefined,
  };
  expect(await scrape(leader)).toEqual([]);
  const external = await leader.request('GET', '/internal/v1/usage-metrics', { headers });
  expect(external.status).toBe(404);
});
