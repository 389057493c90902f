import type { RouteMetrics } from '@skep/wire';

import { routeIdOfSlot, type BackendSlots } from '../plan/backend-slots.ts';
import { RETRIES } from '../plan/haproxy-config.ts';

/** Selects the backends in `show stat`. */
export const BACKEND_STATS_COMMAND = 'show stat -1 2 -1';

type Row = (column: string) => number;

/** Returns the rows of HAProxy's CSV statistics, by backend. */
export function parseBackendStats(csv: string): Map<string, Row> {
  const [header = '', ...lines] = csv.split('\n');
  const columns = new Map(header.split(',').map((name, index) => [name, index]));
  return new Map(
    lines
      .map((line) => line.split(','))
      .map((cells) => [cells[0] ?? '', (name) => Number(cells[columns.get(name) ?? -1] ?? 0)]),
  );
}

/** Converts HAProxy's CSV statistics to the metrics of the routes that have had requests. */
export function parseRouteStats(csv: string, slots: BackendSlots['byRoute']): Map<string, RouteMetrics> {
  const rows = parseBackendStats(csv);
  const metrics = new Map<string, RouteMetrics>();
  for (const [slotId, { backend, port }] of Object.entries(slots)) {
    const cell = rows.get(backend);
    if (cell === undefined || cell('stot') === 0) {
      continue;
    }
    const id = routeIdOfSlot(slotId);
    const other = metrics.get(id) ?? {};
    metrics.set(id, {
      // A TCP backend has no responses, and neither has one that never reached a task.
      ...(!backend.startsWith('tcp') && cell('econ') < cell('stot') ? { latencyMs: cell('rtime') } : {}),
      ...other,
      port,
      requestsTotal: cell('stot') + (other.requestsTotal ?? 0),
      openRequests: cell('scur') + (other.openRequests ?? 0),
      clientErrorsTotal: cell('hrsp_4xx') + (other.clientErrorsTotal ?? 0),
      serverErrorsTotal: cell('hrsp_5xx') + (other.serverErrorsTotal ?? 0),
      // `econ` also counts requests that found no server. Those are not retried.
      connectErrorsTotal:
        Math.min(cell('econ'), Math.floor((cell('wretr') + cell('wredis')) / RETRIES)) +
        (other.connectErrorsTotal ?? 0),
    });
  }
  return metrics;
}
