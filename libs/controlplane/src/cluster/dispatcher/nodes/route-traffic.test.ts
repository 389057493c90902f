import { expect, test } from 'vitest';

import { ROUTE_METRICS, packMetrics, type RouteMetrics } from '@skep/wire';

import { RouteTrafficCache } from './route-traffic.ts';

function report(cache: RouteTrafficCache, nodeId: string, atSeconds: number, web?: RouteMetrics): void {
  const routes = {
    ids: web === undefined ? [] : ['web'],
    rows: packMetrics(ROUTE_METRICS, web === undefined ? [] : [web]),
  };
  cache.record(nodeId, {
    atMs: atSeconds * 1000,
    receivedMs: atSeconds * 1000,
    everyMs: 10_000,
    atSeconds,
    routes,
  });
}

test('sums the rates of all nodes, and weights their latencies', () => {
  const cache = new RouteTrafficCache();
  report(cache, 'a', 0, { requestsTotal: 500, serverErrorsTotal: 5, latencyMs: 1 });
  report(cache, 'b', 0);
  expect(cache.route('web', 0)).toBeUndefined();
  report(cache, 'a', 10, { requestsTotal: 530, serverErrorsTotal: 15, latencyMs: 10 });
  report(cache, 'b', 10, { requestsTotal: 10, latencyMs: 50 });
  expect(cache.route('web', 10_000)).toMatchObject({
    totals: { requestsTotal: 40, serverErrorsTotal: 10 },
    perSecond: { requestsTotal: 4, clientErrorsTotal: 0, serverErrorsTotal: 1 },
    latencyMs: 20,
  });
  expect(cache.route('idle', 10_000)).toMatchObject({
    perSecond: { requestsTotal: 0 },
    latencyMs: undefined,
  });
});

test('totals keep rising across a reload and the loss of a node, and old reports expire', () => {
  const cache = new RouteTrafficCache();
  [0, 100, 7].forEach((requestsTotal, index) => report(cache, 'a', 10 * index, { requestsTotal }));
  [0, 1].forEach((requestsTotal, index) => report(cache, 'b', 10 + 10 * index, { requestsTotal }));
  cache.forget('a');
  expect(cache.route('web', 20_000)).toMatchObject({
    totals: { requestsTotal: 108 },
    perSecond: { requestsTotal: 0.1 },
  });
  expect(cache.route('web', 51_000)).toBeUndefined();
});

test('a route counts as refused from an interval in which no request connects, until one does or time passes', () => {
  const cache = new RouteTrafficCache();
  const steps = [
    [0, 0],
    [2, 1],
    [4, 3],
    [4, 3],
    [5, 3],
    [6, 4],
  ].map(([requestsTotal = 0, connectErrorsTotal = 0], index) => {
    report(cache, 'a', 10 * index, { requestsTotal, connectErrorsTotal, port: 81 });
    return cache.route('web', 10_000 * index)?.refusedPort;
  });
  expect(steps).toEqual([undefined, undefined, 81, 81, undefined, 81]);
  report(cache, 'a', 400, { requestsTotal: 6, connectErrorsTotal: 4, port: 81 });
  expect(cache.route('web', 400_000)?.refusedPort).toBeUndefined();
});

test("a node's request rate is unknown until it covers a full interval", () => {
  const cache = new RouteTrafficCache();
  const rates = [100, 150, 7, 27, undefined, undefined].map((requestsTotal, index) => {
    report(cache, 'a', 10 * index, requestsTotal === undefined ? undefined : { requestsTotal });
    return cache.requests('a', ['web', 'idle'])?.rate;
  });
  expect(rates).toEqual([undefined, 5, undefined, 2, undefined, 0]);
});

test('merges the histograms of nodes with different intervals, but not their first or expired ones', () => {
  const cache = new RouteTrafficCache();
  for (const [nodeId, atSeconds, counts] of [
    ['a', 0, [999]],
    ['b', 0, [999]],
    ['a', 10, [30, 10]],
    ['b', 20, [0, 40]],
  ] as const) {
    const times = { atMs: 0, receivedMs: atSeconds * 1000, everyMs: 10_000, atSeconds };
    cache.record(nodeId, {
      ...times,
      routes: { ids: [], rows: new Uint8Array() },
      latency: [['web', counts]],
    });
  }
  expect(cache.route('web', 20_000)?.latencyRates?.slice(0, 3)).toEqual([3, 3, 0]);
  expect(cache.route('web', 45_000)?.latencyRates?.slice(0, 3)).toEqual([0, 2, 0]);
  expect(cache.route('web', 45_000)?.latencyTotals?.slice(0, 3)).toEqual([30, 50, 0]);
});

test('a route is failing after three server errors in a row, until a request succeeds', () => {
  const cache = new RouteTrafficCache();
  const failing = [
    [0, 0],
    [9, 5],
    [11, 7],
    [12, 8],
    [12, 8],
    [13, 8],
  ].map(([requestsTotal = 0, serverErrorsTotal = 0], index) => {
    report(cache, 'a', 10 * index, { requestsTotal, serverErrorsTotal });
    return cache.route('web', 10_000 * index)?.failingAtMs;
  });
  expect(failing).toEqual([undefined, undefined, undefined, 20_000, 20_000, undefined]);
});

test('the requests of a node are known from its first report, and again after its reboot', () => {
  const cache = new RouteTrafficCache();
  [50, 60].forEach((atSeconds) => report(cache, 'a', atSeconds));
  expect([cache.firstReportMs('a'), cache.firstReportMs('b')]).toEqual([50_000, undefined]);
  report(cache, 'a', 5);
  expect(cache.firstReportMs('a')).toBe(5000);
});

test('the latest report is that of the next node, when it expires or its node is forgotten', () => {
  const cache = new RouteTrafficCache();
  const routes = { ids: [], rows: packMetrics(ROUTE_METRICS, []) };
  for (const [nodeId, atMs, everyMs] of [
    ['fast', 3000, 1000],
    ['middle', 2000, 10_000],
    ['slow', 1000, 10_000],
  ] as const) {
    [0, 1].forEach((atSeconds) => cache.record(nodeId, { atMs, receivedMs: 0, everyMs, atSeconds, routes }));
  }

  expect([0, 4000, 0, 40_000, 4000].map((nowMs) => cache.route('web', nowMs)?.atMs)).toEqual([
    3000,
    2000,
    3000,
    undefined,
    2000,
  ]);
  cache.forget('middle');
  expect(cache.route('web', 4000)?.atMs).toBe(1000);
  cache.clear();
  expect(cache.route('web', 4000)).toBeUndefined();
});
