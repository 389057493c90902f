import type { TrafficHistoryView } from '@skep/contract';
import { USAGE_METRICS, UsageSteps } from '@skep/controlplane/usage-history';
import { defined } from '@skep/kernel';

import { latencyHistory } from './latency-history.ts';

const REQUESTS = USAGE_METRICS.route.indexOf('requestsPerSecond');
const SERVER_ERRORS = USAGE_METRICS.route.indexOf('serverErrorsPerSecond');

/**
 * Adds up the steps of routes. A step is unknown only if it is for all of them, because a route gets its series with
 * its first request. The routes may have peaked at different times, so the peak of a sum is a lower bound.
 */
export function sumRoutes(routes: readonly UsageSteps[]): UsageSteps | undefined {
  const [some] = routes;
  if (some === undefined) {
    return undefined;
  }
  const first = Math.min(...routes.map((route) => route.first));
  const count = Math.max(...routes.map((route) => route.first + route.count)) - first;
  const sum = new UsageSteps(USAGE_METRICS.route.length, { first, stepMs: some.stepMs, count });
  routes.forEach((route) => sum.add(route));
  return sum;
}

/** Derives the request rate, the error rate and the latency. A step without requests has neither of the last two. */
export function trafficSeries(steps: UsageSteps | undefined): TrafficHistoryView['series'] {
  const requests = steps?.column(REQUESTS, 0) ?? [];
  if (steps === undefined || requests.every((rate) => rate === null)) {
    return {};
  }
  const ratios = steps.column(SERVER_ERRORS, 0).map((errors, step) => {
    const rate = requests[step] ?? 0;
    return rate === 0 ? null : Math.min(1, (errors ?? 0) / rate);
  });
  return defined({
    requestsPerSecond: { avg: requests, max: steps.column(REQUESTS, 1) },
    serverErrorRatio: ratios.some((ratio) => ratio !== null) ? { avg: ratios, max: ratios } : undefined,
    latencyP95Ms: latencyHistory(steps).series.latencyP95Ms,
  });
}

/** Returns the figures of the newest step that has samples. */
export function currentTraffic(steps: UsageSteps | undefined): TrafficHistoryView['current'] {
  const series = trafficSeries(steps);
  const step = series.requestsPerSecond?.avg.findLastIndex((rate) => rate !== null) ?? 0;
  return defined({
    requestsPerSecond: series.requestsPerSecond?.avg[step] ?? undefined,
    serverErrorRatio: series.serverErrorRatio?.avg[step] ?? undefined,
    latencyP95Ms: series.latencyP95Ms?.avg[step] ?? undefined,
  });
}
