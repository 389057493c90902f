import type { RouteMetrics } from '@skep/wire';

/** Selects the backends in `show stat`. */
export const BACKEND_STATS_COMMAND = 'show stat -1 2 -1';

/** Converts HAProxy's CSV statistics to the metrics of the routes that have had requests. */
export function parseRouteStats(
  csv: string,
  backendsByRoute: Readonly<Record<string, string>>,
): Map<string, RouteMetrics> {
  const routeIds = new Map(Object.entries(backendsByRoute).map(([routeId, backend]) => [backend, routeId]));
  const [header = '', ...lines] = csv.split('\n');
  const columns = header.replace(/^# /, '').split(',');
  const [requests, clientErrors, serverErrors, latency, connectErrors] = [
    'stot',
    'hrsp_4xx',
    'hrsp_5xx',
    'rtime',
    'econ',
  ].map((name) => columns.indexOf(name));
  const metrics = new Map<string, RouteMetrics>();
  for (const line of lines) {
    const cells = line.split(',');
    const cell = (index = -1): number => Number(cells[index] ?? 0);
    const routeId = routeIds.get(cells[0] ?? '');
    if (routeId !== undefined && cell(requests) > 0) {
      metrics.set(routeId, {
        requestsTotal: cell(requests),
        clientErrorsTotal: cell(clientErrors),
        serverErrorsTotal: cell(serverErrors),
        connectErrorsTotal: cell(connectErrors),
        // A TCP backend has no responses.
        ...(cells[serverErrors ?? -1] === '' ? {} : { latencyMs: cell(latency) }),
      });
    }
  }
  return metrics;
}
