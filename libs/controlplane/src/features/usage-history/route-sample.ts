import { EMPTY_HISTOGRAM } from '@skep/wire';

import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import type { UsageHistory } from './usage-history.ts';

/** Leaves two thirds of the history's memory to nodes, services and tasks. */
const SERIES_MAX = 1000;
/** Routes that are written between two yields. */
const BATCH_SIZE = 100;

/** Writes the traffic of routes to the history. A route gets its series with its first request. */
export function* sampleRoutes(
  history: UsageHistory,
  usage: Pick<UsageView, 'route'>,
  routeIds: readonly string[],
  atMs: number,
): Generator<undefined, void> {
  const recorded = new Set(history.idsOf('route'));
  for (const [index, id] of routeIds.entries()) {
    const { perSecond, latencyRates = EMPTY_HISTOGRAM } = usage.route(id) ?? {};
    if (perSecond && (recorded.has(id) || (perSecond.requestsTotal > 0 && recorded.size < SERIES_MAX))) {
      const { requestsTotal, clientErrorsTotal, serverErrorsTotal } = perSecond;
      history.record('route', id, atMs, [
        requestsTotal,
        clientErrorsTotal,
        serverErrorsTotal,
        ...latencyRates,
      ]);
      recorded.add(id);
    }
    if ((index + 1) % BATCH_SIZE === 0) {
      yield;
    }
  }
}
