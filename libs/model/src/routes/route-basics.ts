// The parts of `route.ts` that the console needs. This file must not import zod.
import type { Domain } from '../base/domain-name.ts';

export const ROUTE_PROTOCOLS = ['http', 'h2c', 'https', 'passthrough'] as const;
export const ROUTE_CERTIFICATES = ['auto', 'acme', 'internal', 'none'] as const;
/** The periods of a rate limit in milliseconds, by unit. */
export const RATE_PERIODS = { s: 1000, m: 60_000, h: 3_600_000 } as const;

/** Returns all domains that a route claims, including those that only redirect. */
export function claimedDomainsOf(route: {
  readonly domains: readonly Domain[];
  readonly redirectFrom: readonly string[];
}): Domain[] {
  return [...route.domains, ...route.redirectFrom.map((host) => ({ host, path: '' }))];
}
