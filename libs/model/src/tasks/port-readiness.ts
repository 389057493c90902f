import { nonHttpProtocolOf } from '../routes/non-http-ports.ts';
import type { Route } from '../routes/route.ts';
import { hasImplicitPort, standardPortOf, type RouteSource } from '../services/route-labels.ts';
import type { Task, TaskStatus } from './task.ts';

/** With this service label set to `false`, new tasks do not wait for their ports. */
export const PORT_READINESS_LABEL = 'skep.port-readiness';

/** The service label for the only TCP port in Compose's `expose`. It takes precedence over the image's `EXPOSE`. */
export const EXPOSE_LABEL = 'skep.expose';

/** A task that has reported this many listening ports adds only those that get traffic. */
export const LISTENING_PORTS_MAX = 32;

/** Whether a task has passed its hooks and health check, and only waits until it listens. */
export function isAwaitingPort({ status }: Pick<Task, 'status'>): boolean {
  return status.state === 'starting' && status.reason?.code === 'start.listen';
}

/** Returns the port if entries such as `3000`, `53/udp` and `8000-8010` name exactly one TCP port, or one that may be HTTP. */
export function onlyTcpPort(exposed: readonly string[]): number | undefined {
  const tcp = exposed.map((entry) => entry.replace(/\/tcp$/i, '')).filter((entry) => !entry.includes('/'));
  const http = tcp.filter((entry) => nonHttpProtocolOf(Number(entry)) === undefined);
  const [only = '', other] = new Set(http.length === 0 ? tcp : http);
  return other === undefined && /^[1-9]\d*$/.test(only) && Number(only) <= 65_535 ? Number(only) : undefined;
}

export function exposedPortOf({ labels }: RouteSource): number | undefined {
  return onlyTcpPort([labels?.[EXPOSE_LABEL] ?? '']);
}

/** Drops the port of another protocol. A route whose standard port is 443 may pass that protocol through. */
function suitablePort(standard: number, port: number | undefined): number | undefined {
  return standard === 80 && nonHttpProtocolOf(port ?? 0) !== undefined ? undefined : port;
}

/** Returns the port of a route as far as the spec decides it. Undefined if it depends on the image. */
export function declaredPortOf(spec: RouteSource, route: Route): number | undefined {
  return hasImplicitPort(spec, route)
    ? suitablePort(standardPortOf(route.protocol), exposedPortOf(spec))
    : route.port;
}

/** Resolves an implicit port. A task that listens on the standard port keeps it, so a route that works never changes. */
export function resolveImplicitPort(
  standard: number,
  declared: number | undefined,
  ports: TaskStatus['ports'],
): number {
  return ports === undefined || ports.listening.includes(standard)
    ? standard
    : (suitablePort(standard, declared) ?? suitablePort(standard, ports.exposed) ?? standard);
}
