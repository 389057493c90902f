/*
 * HAProxy can add servers at run time, but not backends. The configuration therefore has spare backends, and a new
 * route takes one without a reload. A backend serves one route until the next reload, so its counters are that route's.
 */

export const BACKEND_MODES = ['http', 'gzip', 'tcp'] as const;
export type BackendMode = (typeof BACKEND_MODES)[number];

export interface BackendSlots {
  /** The number of backends in the configuration. */
  readonly capacity: Readonly<Record<BackendMode, number>>;
  /** The number of backends that were handed out, including those of removed routes. */
  readonly used: Readonly<Record<BackendMode, number>>;
  readonly byRoute: Record<string, Slot>;
}

interface Slot {
  readonly backend: string;
  /** A route gets another backend when its port changes, so that errors on the old port are not held against the new one. */
  readonly port: number;
}

export interface SlotRequest {
  readonly routeId: string;
  readonly mode: BackendMode;
  readonly port: number;
}

const TRIAL_SUFFIX = '/trial';

/** A route of a service with staged updates always has a second backend, so that the sum of its counters never falls. */
export const trialIdOf = (routeId: string): string => `${routeId}${TRIAL_SUFFIX}`;

/** Returns the route of a key in `byRoute`. */
export const routeIdOfSlot = (id: string): string => id.replace(TRIAL_SUFFIX, '');

const SPARE_MIN = { http: 64, gzip: 32, tcp: 16 } as const;
const SPARE_SHARE = 0.2;

function sparesFor(mode: BackendMode, used: number): number {
  return Math.max(SPARE_MIN[mode], Math.ceil(used * SPARE_SHARE));
}

export function backendName(mode: BackendMode, index: number): string {
  return `${mode}${String(index)}`;
}

/** Gives each route a backend, and keeps those of `before`. Returns undefined if there are too few spare ones. */
export function extendSlots(
  before: BackendSlots,
  requests: readonly SlotRequest[],
): BackendSlots | undefined {
  const used = { ...before.used };
  const byRoute: Record<string, Slot> = {};
  for (const { routeId, mode, port } of requests) {
    const current = Object.hasOwn(before.byRoute, routeId) ? before.byRoute[routeId] : undefined;
    byRoute[routeId] =
      current?.port === port && current.backend.startsWith(mode)
        ? current
        : { backend: backendName(mode, used[mode]++), port };
  }
  const { capacity } = before;
  return BACKEND_MODES.every((mode) => used[mode] <= capacity[mode])
    ? { capacity, used, byRoute }
    : undefined;
}

/** Whether a reload should add spare backends before a route has to wait for one. */
export function hasFewSpares({ capacity, used }: BackendSlots): boolean {
  return BACKEND_MODES.some((mode) => capacity[mode] - used[mode] < sparesFor(mode, used[mode]) / 2);
}

/** Numbers the backends from scratch, for a new process. */
export function newSlots(requests: readonly SlotRequest[]): BackendSlots {
  const used = { http: 0, gzip: 0, tcp: 0 };
  const byRoute = Object.fromEntries(
    requests.map(({ routeId, mode, port }) => [routeId, { backend: backendName(mode, used[mode]++), port }]),
  );
  const withSpares = (mode: BackendMode): number => used[mode] + sparesFor(mode, used[mode]);
  return {
    capacity: { http: withSpares('http'), gzip: withSpares('gzip'), tcp: withSpares('tcp') },
    used,
    byRoute,
  };
}
