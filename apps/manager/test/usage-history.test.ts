import { mkdtempSync, rmSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';

import { USAGE_METRICS, UsageHistory } from '@skep/controlplane/usage-history';
import { processTimers } from '@skep/io/timers';
import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import type { QueryOf, UsageHistoryView, UsageTrendsView } from '@skep/contract';
import { type UsageView } from '@skep/controlplane';
import { encodeCbor, type Timers } from '@skep/kernel';
import { EMPTY_HISTOGRAM, LATENCY_BOUNDS_MS } from '@skep/wire';

import { USAGE_CHANGES_PATH } from '../src/http/usage/usage-leader-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const START = 500_000 * HOUR;
const LIMITED = {
  container: { image: 'nginx' },
  resources: {
    limits: { memoryBytes: 2 ** 23 },
    reservations: { memoryBytes: 2 ** 22, nanoCpus: 500_000_000 },
  },
};

/** Runs on the fake `setInterval`. `setTimeout` stays real, because HTTP clients and `until` need it. */
const timers: Timers = {
  after: (delayMs, run) => {
    if (delayMs === 0) {
      return processTimers.after(0, run);
    }
    const timer = setInterval(() => {
      clearInterval(timer);
      run();
    }, delayMs);
    return () => clearInterval(timer);
  },
};

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
/** Current CPU usage of each task, or undefined if unknown. */
let cpusUsed: number | undefined;
/** Responses to forwarded requests that {@link settle} has not waited for yet. */
const responses: Promise<unknown>[] = [];

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date', 'performance'], now: START });
  cpusUsed = 0.5;
  cluster = new FakeCluster(2);
  cluster.managers.forEach((manager) => {
    manager.usageView = usage(manager.cluster.first.nodeId);
    const forward = manager.forward.bind(manager);
    manager.forward = (request) => {
      const response = forward(request);
      responses.push(response);
      return response;
    };
  });
  leader = await TestApiServer.start(cluster.managers[0]!, { timers });
  follower = await TestApiServer.start(cluster.managers[1]!, { timers });
  await settle();
  cluster.commit((tx) => {
    const spec = { name: 'web', task: LIMITED, mode: { type: 'replicated', replicas: 2 } } as const;
    tx.create('service', { id: 'web', spec, specVersion: 1 });
    for (const slot of [1, 2]) {
      tx.create('task', {
        id: `web-${String(slot)}`,
        serviceId: 'web',
        serviceName: 'web',
        slot,
        nodeId: cluster.first.nodeId,
        spec: LIMITED,
        specVersion: 1,
        status: { state: 'running', atMs: tx.nowMs, message: '' },
        desiredState: 'running',
        networks: [],
      });
    }
  });
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
  vi.useRealTimers();
});

function usage(nodeId: string): UsageView {
  const measured = <F>(
    figures: F,
    cpus: number,
  ): { figures: F; perSecond: object; atMs: number; everyMs: number } => ({
    atMs: Date.now(),
    everyMs: 10_000,
    figures,
    perSecond: { cpuSecondsTotal: cpus },
  });
  return {
    route: () => undefined,
    requests: () => undefined,
    node: (id) =>
      id === nodeId && cpusUsed !== undefined
        ? measured({ memoryBytes: 1000, memoryFreeBytes: 250 }, 3 * cpusUsed)
        : undefined,
    task: (id, taskId) =>
      id === nodeId && cpusUsed !== undefined
        ? measured({ memoryBytes: taskId === 'web-1' ? 10 : 30 }, cpusUsed)
        : undefined,
  };
}

/** Advances the time in steps of ten seconds, and lets the managers work in between. */
async function advance(ms: number): Promise<void> {
  await settle();
  for (let elapsed = 0; elapsed < ms; elapsed += 10_000) {
    vi.advanceTimersByTime(10_000);
    await settle();
  }
}

/**
 * Waits for the due reconcile passes, including their requests to the leader. A pass schedules the next one only when
 * it finishes.
 */
async function settle(): Promise<void> {
  for (let tick = 0; tick < 10; tick += 1) {
    await setImmediate();
    await Promise.allSettled(responses.splice(0));
  }
}

/** Advances the time until a condition holds, for at most an hour. `until` cannot, because the clock is fake. */
async function advanceUntil(condition: () => Promise<boolean>): Promise<void> {
  for (let elapsed = 0; elapsed < HOUR; elapsed += 30_000) {
    await advance(30_000);
    if (await condition()) {
      return;
    }
  }
  throw new Error('timed out after a simulated hour');
}

function getHistory(
  server: TestApiServer,
  query: QueryOf<'getUsageHistory'> = {},
): Promise<UsageHistoryView> {
  return server.local().call('getUsageHistory', { query });
}

function near(value: number, digits = 1): unknown {
  return expect.closeTo(value, digits);
}

test('every manager serves the history with reservations and limits', async () => {
  await advance(3 * MINUTE - 10_000);
  cpusUsed = undefined;
  await advance(MINUTE + 10_000);
  await until(async () => (await getHistory(follower, { range: '2m' })).series.cpusUsed !== undefined);
  for (const server of [leader, follower]) {
    const web = await getHistory(server, { service: 'web', range: '5m', points: 5 });
    expect(web).toMatchObject({
      target: { kind: 'service', id: 'web', name: 'web' },
      createdAtMs: START,
      fromMs: START - MINUTE,
      stepMs: MINUTE,
      knownSinceMs: START,
      series: {
        cpusUsed: {
          avg: [null, near(1), near(1), near(1), null],
          max: [null, near(1), near(1), near(1), null],
        },
        memoryUsedBytesByLargest: { max: [null, near(30), near(30), near(30), null] },
        tasks: { max: [null, near(2), near(2), near(2), null] },
      },
      reserved: { cpus: 1, memoryBytes: 2 ** 23 },
      limit: { memoryBytes: 2 ** 24 },
    });
    expect(web.limit).not.toHaveProperty('cpus');
    expect(web.series).not.toHaveProperty('sentBytesPerSecond');
    const task = await getHistory(server, { task: 'web.1', range: '3m' });
    expect(task.series.memoryUsedBytes?.avg).toContainEqual(near(10));
    expect((await getHistory(server, { node: 'manager-1' })).series.memoryUsedBytes?.avg).toContainEqual(
      near(750, -1),
    );
    expect((await getHistory(server, { node: 'manager-2' })).series).toEqual({});
    expect((await getHistory(server, { range: '24h' })).series.cpusUsed?.avg.at(-1)).toEqual(near(1.5));
  }
});

test('a new leader has the earlier history', async () => {
  await advance(3 * MINUTE);
  cluster.elect(cluster.managers[1]);
  await advance(3 * MINUTE);
  const { series, knownSinceMs } = await getHistory(follower, { range: '5m', points: 500 });
  expect(knownSinceMs).toBeLessThan(START + 2 * MINUTE);
  // The new leader waits for all nodes before it records totals.
  const gaps = series.cpusUsed?.avg.filter((value) => value === null) ?? [];
  expect(gaps.length).toBeLessThan(4);
  expect(series.cpusUsed?.avg.at(-2)).toEqual(near(1.5));
});

test('a restarted manager loads its history from disk', async () => {
  const usageDir = mkdtempSync(join(tmpdir(), 'skep-usage-'));
  onTestFinished(() => rmSync(usageDir, { recursive: true, force: true }));
  // Only the disk can supply the history.
  await follower.stop();
  await leader.stop();
  leader = await TestApiServer.start(cluster.first, {
    timers,
    usageDir,
    usageHistory: historyOfLastHours(2),
  });
  const isSaved = async (): Promise<boolean> =>
    (await readdir(usageDir)).some((name) => name.endsWith('.usage'));
  // The write takes real time.
  await vi.waitFor(
    async () => {
      await advance(30_000);
      expect(await isSaved()).toBe(true);
    },
    { timeout: 10_000 },
  );
  await leader.stop();
  leader = await TestApiServer.start(cluster.first, { timers, usageDir });
  await until(async () => (await getHistory(leader, { range: '24h' })).knownSinceMs === START - 2 * HOUR);
  follower = await TestApiServer.start(cluster.managers[1]!, { timers });
});

/** Returns a history with the cluster's usage of the last hours. */
function historyOfLastHours(hours: number): UsageHistory {
  const history = new UsageHistory();
  for (let atMs = START - hours * HOUR; atMs < START; atMs += 30_000) {
    history.record(
      'cluster',
      'all',
      atMs,
      USAGE_METRICS.cluster.map(() => 1.5),
    );
  }
  return history;
}

/** Replaces the leader's endpoint with one that serves another history and rejects backfills. */
function serveFrom(history: () => UsageHistory): void {
  cluster.first.handler = ({ method, path }) => {
    const sinceMs = Number(new URL(path, 'http://manager').searchParams.get('since'));
    const changes = history().changes({ sinceMs }, { nowMs: Date.now(), bytesMax: 2 ** 20 });
    return Promise.resolve(
      method === 'GET'
        ? { status: 200, headers: {}, body: Buffer.from(encodeCbor(changes)) }
        : { status: 404, headers: {}, body: Buffer.alloc(0) },
    );
  };
}

test('the latency of a route is the percentile of all responses in a step, on every manager', async () => {
  cluster.commit((tx) => {
    const service = tx.get('service', 'web')!;
    tx.update('service', { ...service, spec: { ...service.spec, labels: { 'skep.domain': 'a.test' } } });
  });
  const serve = (requestsTotal: number, boundMs: number) => {
    const counts = { requestsTotal, clientErrorsTotal: 0, serverErrorsTotal: 0, connectErrorsTotal: 0 };
    const latencyRates = EMPTY_HISTOGRAM.with(LATENCY_BOUNDS_MS.indexOf(boundMs), requestsTotal);
    const traffic = { atMs: 1, everyMs: 10_000, totals: counts, perSecond: counts, latencyRates };
    cluster.first.usageView = { ...cluster.first.usageView, route: () => traffic };
    return advance(2 * MINUTE);
  };
  await serve(0, 10);
  expect((await getHistory(leader, { route: 'web' })).series).toEqual({});
  await serve(97, 10);
  await serve(3, 1000);
  await serve(0, 10);
  const day = await getHistory(follower, { route: 'web', range: '24h' });
  expect(day.target).toEqual({ kind: 'route', id: 'web', name: 'a.test' });
  expect(day.percentiles).toEqual({
    latencyP50Ms: 8.79,
    latencyP95Ms: expect.closeTo(9.95, 1),
    latencyP99Ms: expect.closeTo(915, -2),
  });
  expect(day.series.latencyP50Ms?.avg.at(-1)).toBe(8.79);
  const { series } = await getHistory(leader, { route: 'web' });
  expect(series.latencyP50Ms?.avg).toEqual(expect.arrayContaining([8.75, 875]));
  expect([series.requestsPerSecond?.avg.at(-1), series.latencyP50Ms?.avg.at(-1)]).toEqual([0, null]);
  await expect(getHistory(leader, { route: 'other' })).rejects.toMatchObject({ code: 'not_found' });
});

test('the traffic of a service is the sum of its HTTP routes', async () => {
  const labels = {
    'skep.domain': 'a.test',
    'skep.domain-slow': 'b.test',
    'skep.domain-db': 'c.test',
    'skep.domain-db.protocol': 'passthrough',
  };
  cluster.commit((tx) => {
    const service = tx.get('service', 'web')!;
    tx.update('service', { ...service, spec: { ...service.spec, labels } });
  });
  const traffic = (query: Partial<QueryOf<'getTrafficHistory'>> = {}) =>
    follower.local().call('getTrafficHistory', { query: { service: ['web', 'web'], ...query } });
  const serve = (load: number | undefined) => {
    const route: UsageView['route'] = (id) => {
      const [requests, errors, boundMs] = id === 'web' ? [90, 0, 10] : [10, 5, 1000];
      const [requestsTotal, serverErrorsTotal] = [requests * (load ?? 0), errors * (load ?? 0)];
      const counts = { requestsTotal, serverErrorsTotal, clientErrorsTotal: 0, connectErrorsTotal: 0 };
      const latencyRates = EMPTY_HISTOGRAM.with(LATENCY_BOUNDS_MS.indexOf(boundMs), requestsTotal);
      return load === undefined
        ? undefined
        : { atMs: 1, everyMs: 10_000, totals: counts, perSecond: counts, latencyRates };
    };
    cluster.first.usageView = { ...cluster.first.usageView, route };
    return advance(4 * MINUTE);
  };
  expect(await traffic()).toMatchObject({ routeCount: 2, series: {} });
  await serve(1);
  const busy = { requestsPerSecond: near(100), serverErrorRatio: near(0.05, 3), latencyP95Ms: near(875, -2) };
  expect((await traffic()).current).toEqual(busy);
  await serve(0);
  const idle = await traffic({ range: '24h' });
  expect(idle.current).toEqual({ requestsPerSecond: 0 });
  expect(idle.series.serverErrorRatio?.avg.at(-1)).toEqual(near(0.05, 3));
  await serve(undefined);
  await serve(undefined);
  expect((await traffic()).current).toEqual({});
  await expect(traffic({ service: ['nope'] })).rejects.toMatchObject({ code: 'not_found' });
  await expect(traffic({ service: [] })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('a follower backfills a leader that was restarted', async () => {
  const { handler } = cluster.first;
  const before = historyOfLastHours(5);
  serveFrom(() => before);
  await advance(MINUTE);
  await until(async () => (await getHistory(follower, { range: '24h' })).knownSinceMs === START - 5 * HOUR);
  expect((await getHistory(leader, { range: '24h' })).knownSinceMs).toBe(START);
  // Simulates a new leader.
  cluster.first.handler = handler;
  cluster.elect(cluster.first);
  await advanceUntil(
    async () => (await getHistory(leader, { range: '24h' })).knownSinceMs === START - 5 * HOUR,
  );
  const { series } = await getHistory(leader, { range: '4h' });
  expect(series.cpusUsed?.avg).not.toContain(null);
  const backfillCount = (): number =>
    cluster.managers[1]!.forwarded.filter(
      ({ method, path }) => method === 'POST' && path === USAGE_CHANGES_PATH,
    ).length;
  expect(backfillCount()).toBe(1);
  await advance(2 * MINUTE);
  expect(backfillCount()).toBe(1);
});

test('a follower fetches history that the leader gained by a backfill', async () => {
  let history = historyOfLastHours(1);
  serveFrom(() => history);
  await advance(MINUTE);
  await until(async () => (await getHistory(follower, { range: '24h' })).knownSinceMs === START - HOUR);
  history = historyOfLastHours(9);
  await advanceUntil(
    async () => (await getHistory(follower, { range: '24h' })).knownSinceMs === START - 9 * HOUR,
  );
});

test('accepts a backfill only from managers', async () => {
  const external = await leader.request('POST', '/internal/v1/usage-changes', {
    headers: await leader.bearer('admin'),
  });
  expect(external.status).toBe(404);
});

test('a re-elected leader records no totals before all nodes have reported', async () => {
  await advance(2 * MINUTE + 50_000);
  cluster.elect(undefined);
  cluster.elect(cluster.first);
  // Simulates that most nodes have not reported yet.
  cpusUsed = 0.1;
  await advance(20_000);
  cpusUsed = 0.5;
  await advance(20_000);
  const { series } = await getHistory(leader, { range: '5m', points: 500 });
  expect(series.cpusUsed?.avg.at(-1)).toEqual(near(1.5));
});

test('fetches again what was added during a paginated transfer', async () => {
  const parts = [{ untilMs: START, next: 'node/a' }, { untilMs: START + 5000 }];
  let requestCount = 0;
  cluster.first.handler = ({ path }) => {
    const body = encodeCbor({ widths: {}, series: [], ...parts[requestCount % 2] });
    requestCount += Number(path.startsWith(USAGE_CHANGES_PATH));
    return Promise.resolve({ status: 200, headers: {}, body: Buffer.from(body) });
  };
  await advance(MINUTE);
  const times = cluster.managers[1]!.forwarded.filter(({ path }) =>
    path.startsWith('/internal/v1/usage-changes'),
  ).map(({ path }) => new URL(path, 'http://manager').searchParams.get('since'));
  expect(times.slice(0, 4)).toEqual(['0', '0', String(START), String(START)]);
});

test('returns the last hour of many objects in one response', async () => {
  await advance(4 * MINUTE);
  const trends = (query: QueryOf<'listUsageTrends'>): Promise<UsageTrendsView> =>
    follower.local().call('listUsageTrends', { query });
  const nodes = await trends({ of: 'nodes' });
  expect(nodes).toMatchObject({ fromMs: START - 54 * MINUTE, stepMs: 3 * MINUTE });
  expect(nodes.items.map(({ name }) => name)).toEqual(['manager-1']);
  expect(nodes.items[0]?.cpusUsed).toHaveLength(20);
  expect(nodes.items[0]?.cpusUsed.slice(-3)).toEqual([null, near(1.5), near(1.5)]);
  expect((await trends({ of: 'cluster' })).items[0]?.memoryUsedBytes.at(-2)).toEqual(near(750, -1));
  expect((await trends({ of: 'services' })).items).toMatchObject([{ id: 'web', name: 'web' }]);
  const tasks = await trends({ of: 'tasks', service: 'web' });
  expect(tasks.items.map(({ name }) => name)).toEqual(['web.1', 'web.2']);
  expect(tasks.items[1]?.memoryUsedBytes.at(-3)).toEqual(near(30));
  await expect(trends({ of: 'tasks' })).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(trends({ of: 'nodes', service: 'web' })).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(trends({ of: 'tasks', service: 'nope' })).rejects.toMatchObject({ code: 'not_found' });
});

test('annotates the history with events and task failures', async () => {
  await advance(MINUTE);
  cluster.commit((tx) => {
    const target = { kind: 'service', id: 'web', name: 'web' };
    const event = { type: 'event', atMs: Date.now(), severity: 'info', message: 'update completed' } as const;
    tx.record({ ...event, action: 'rollout.completed', target });
    tx.record({ ...event, action: 'rollout.completed', target: { kind: 'service', id: 'other' } });
    tx.record({ ...event, action: 'node.down', target: { kind: 'node', id: cluster.first.nodeId } });
    const status = { state: 'failed', atMs: Date.now(), message: '', reason: { code: 'run.oom' } } as const;
    tx.patch('task', 'web-2', { status, endedAtMs: Date.now() - 1000 });
    const crashed = { state: 'failed', atMs: Date.now(), message: '', container: { exitCode: 3 } } as const;
    tx.patch('task', 'web-1', { status: crashed, endedAtMs: Date.now() - 2000 });
  });
  await advance(MINUTE + 10_000);
  const actions = async (query: QueryOf<'getUsageHistory'>): Promise<string[]> =>
    (await getHistory(follower, query)).annotations.map(({ action }) => action);
  expect(await actions({ service: 'web' })).toEqual(['task.failed', 'task.oom', 'rollout.completed']);
  expect((await getHistory(follower, { task: 'web-1' })).annotations[0]).toMatchObject({
    message: 'web.1 failed with exit code 3',
    target: { kind: 'task', id: 'web-1' },
    attributes: { service: 'web', slot: '1' },
  });
  expect(await actions({ node: 'manager-1' })).toEqual(['task.oom', 'node.down']);
  expect(await actions({ service: 'web', range: '1m' })).toEqual([]);
  const [, oomKill] = (await getHistory(follower, { service: 'web' })).annotations;
  expect(oomKill?.message).toMatch(/^web.* ran out of memory$/);
});

test('recommends a lower reservation after a day of low usage', async () => {
  const nanoCpus = 4_000_000_000;
  cluster.commit((tx) => {
    const task = { ...LIMITED, resources: { reservations: { nanoCpus } } };
    const spec = { name: 'web', task, mode: { type: 'replicated', replicas: 2 } } as const;
    tx.patch('service', 'web', { spec });
  });
  const responseWith = (
    hours: number,
  ): Promise<{ status: number; headers: Record<string, string>; body: Buffer }> => {
    const history = new UsageHistory();
    for (let atMs = START - hours * HOUR; atMs < START; atMs += 10 * MINUTE) {
      history.record(
        'service',
        'web',
        atMs,
        USAGE_METRICS.service.map(() => 0.3),
      );
      history.prune(atMs);
    }
    const changes = history.changes({ sinceMs: 0 }, { nowMs: START, bytesMax: 2 ** 20 });
    return Promise.resolve({ status: 200, headers: {}, body: Buffer.from(encodeCbor(changes)) });
  };
  cluster.first.handler = () => responseWith(12);
  await advance(MINUTE);
  expect(await getHistory(follower, { service: 'web', range: '24h' })).toMatchObject({
    knownSinceMs: START - 12 * HOUR,
  });
  expect(await getHistory(follower, { service: 'web' })).not.toHaveProperty('recommendation');
  cluster.first.handler = () => responseWith(25);
  await advance(MINUTE);
  expect((await getHistory(follower, { service: 'web', range: '5m' })).recommendation).toEqual({
    fromMs: Date.now() - 24 * HOUR,
    untilMs: Date.now(),
    cpus: { p95: near(0.3), peak: near(0.3), reservation: { current: 4, recommended: 0.4 } },
  });
  expect(await getHistory(follower, { task: 'web.1' })).not.toHaveProperty('recommendation');
});

test('tolerates an older leader without a history, and logs nothing', async () => {
  cluster.first.handler = () =>
    Promise.resolve({ status: 404, headers: {}, body: Buffer.from('{"code":"not_found"}') });
  await advance(MINUTE);
  expect(cluster.managers[1]!.forwarded.length).toBeGreaterThan(0);
  expect((await getHistory(follower)).series).toEqual({});
  expect(follower.logLines.filter((line) => line.includes('usage history'))).toEqual([]);
  const external = await leader.request('GET', '/internal/v1/usage-changes', {
    headers: await leader.bearer('viewer'),
  });
  expect(external.status).toBe(404);
});

test.each([
  [{ service: 'web', node: 'x' }, 'query.service: specify only one of node, service, task and route'],
  [{ range: '5 minutes' }, 'query.range: must be a duration such as 90m, 24h or 30d'],
  [{ range: '90d' }, 'query.range: must be from 1m to 31d'],
  [{ range: '1h', sinceMs: 5 }, 'query.range: specify either range, or sinceMs and untilMs'],
  [{ untilMs: 5 }, 'query.sinceMs: is required with untilMs'],
  [{ sinceMs: START + HOUR }, 'query.sinceMs: must be before untilMs, and in the past'],
  [{ sinceMs: 5 }, 'query.sinceMs: must be within the retention period of 31 days'],
  [{ points: 501 }, 'query.points: must be at most 500'],
] as const)('rejects %j', async (query, message) => {
  await expect(getHistory(leader, query)).rejects.toMatchObject({ code: 'invalid_argument', message });
});

test('returns not_found for an unknown service', async () => {
  await expect(getHistory(leader, { service: 'nope' })).rejects.toMatchObject({ code: 'not_found' });
});
