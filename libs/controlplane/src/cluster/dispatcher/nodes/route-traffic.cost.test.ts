import { expect, onTestFinished, test, vi } from 'vitest';

import { ROUTE_METRICS, packMetrics } from '@skep/wire';

import { RouteTrafficCache } from './route-traffic.ts';

/** Counts the lookups in maps, and the times that a sample is checked for expiry. */
function workOfOneRoute(nodes: number): number {
  const cache = new RouteTrafficCache();
  let checks = 0;
  for (const atSeconds of [0, 10]) {
    for (let node = 0; node < nodes; node += 1) {
      cache.record(`node${String(node)}`, {
        atMs: atSeconds * 1000,
        atSeconds,
        everyMs: 10_000,
        get receivedMs() {
          checks += 1;
          return atSeconds * 1000;
        },
        routes: {
          ids: [`route${String(node)}`],
          rows: packMetrics(ROUTE_METRICS, [{ requestsTotal: atSeconds }]),
        },
      });
    }
  }
  cache.route('route0', 10_000);
  checks = 0;
  const get = vi.spyOn(Map.prototype, 'get');
  onTestFinished(() => get.mockRestore());
  const traffic = cache.route('route1', 10_001);
  const work = checks + get.mock.calls.length;
  get.mockRestore();
  expect(traffic?.perSecond.requestsTotal).toBe(1);
  return work;
}

test('the traffic of a route examines only the nodes that have served it', () => {
  expect(workOfOneRoute(200)).toBe(workOfOneRoute(4));
});
