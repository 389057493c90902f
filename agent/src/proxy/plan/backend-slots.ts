/*
 * HAProxy can add servers at run time, but not backends. The configuration therefore has spare backends, and a new
 * route takes one without a reload. A backend serves one route until the next reload, so its counters are that route's.
 */

export type BackendMode = 'http' | 'tcp';

export interface BackendSlots {
  /** The number of backends in the configuration. */
  readonly capacity: Readonly<Record<BackendMode, number>>;
  /** The number of backends that were handed out, including those of removed routes. */
  readonly used: Readonly<Record<BackendMode, number>>;
  /** Backend names by route ID. */
  readonly byRoute: Readonly<Record<string, string>>;
}

export interface SlotRequest {
  readonly routeId: string;
  readonly mode: BackendMode;
}

const SPARE_MIN = { http: 64, tcp: 16 } as const;
const SPARE_SHARE = 0.1;

export function backendName(mode: BackendMode, index: number): string {
  return `${mode}${String(index)}`;
}

/** Gives each route a backend, and keeps those of `before`. Returns undefined if there are too few spare ones. */
export function extendSlots(
  before: BackendSlots,
  requests: readonly SlotRequest[],
): BackendSlots | undefined {
  const used = { ...before.used };
  const byRoute: Record<string, string> = {};
  for (const { routeId, mode } of requests) {
    const current = Object.hasOwn(before.byRoute, routeId) ? before.byRoute[routeId] : undefined;
    byRoute[routeId] = current?.startsWith(mode) === true ? current : backendName(mode, used[mode]++);
  }
  const { capacity } = before;
  return used.http > capacity.http || used.tcp > capacity.tcp ? undefined : { capacity, used, byRoute };
}

/** Numbers the backends from scratch, for a new process. There are TCP backends only if a route needs one. */
export function newSlots(requests: readonly SlotRequest[]): BackendSlots {
  const used = { http: 0, tcp: 0 };
  const byRoute = Object.fromEntries(
    requests.map(({ routeId, mode }) => [routeId, backendName(mode, used[mode]++)]),
  );
  const withSpares = (mode: BackendMode): number =>
    used[mode] + Math.max(SPARE_MIN[mode], Math.ceil(used[mode] * SPARE_SHARE));
  return {
    capacity: { http: withSpares('http'), tcp: used.tcp === 0 ? 0 : withSpares('tcp') },
    used,
    byRoute,
  };
}
