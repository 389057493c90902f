import { formatDomain, type Domain } from './domain-name.ts';
import { CONSOLE_ROUTE_ID } from './proxy-settings.ts';
import { claimedDomainsOf, type Route } from './route.ts';

/** The routes of one service, or of the console. */
export interface RouteOwner {
  readonly id: string;
  readonly createdAtMs: number;
  readonly routes: readonly Route[];
}

/** A domain with the route that claims it. */
export interface DomainClaim<T extends RouteOwner> extends Domain {
  readonly owner: T;
  readonly route: Route;
  readonly isRedirect: boolean;
  /** An earlier claim that conflicts with this one, which is then not served. */
  readonly shadowedBy?: DomainClaim<T>;
}

/** The proxy cannot read the paths of a passthrough route, and no service may share the console's origin. */
function needsEntireHost({ owner, route }: DomainClaim<RouteOwner>): boolean {
  return route.protocol === 'passthrough' || owner.id === CONSOLE_ROUTE_ID;
}

/**
 * Lists the domains of all routes. The API rejects
 * conflicts, but two concurrent requests can both pass that check; the older owner then keeps the domain.
 */
export function domainClaimsOf<T extends RouteOwner>(owners: Iterable<T>): DomainClaim<T>[] {
  const byDomain = new Map<string, DomainClaim<T>>();
  const byHost = new Map<string, DomainClaim<T>>();
  const claims: DomainClaim<T>[] = [];
  const oldestFirst = [...owners].sort((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1));
  for (const owner of oldestFirst) {
    for (const route of owner.routes) {
      claimedDomainsOf(route).forEach((domain, index) => {
        const claim = { ...domain, owner, route, isRedirect: index >= route.domains.length };
        const onHost = byHost.get(domain.host);
        const isExclusive = needsEntireHost(claim) || (onHost !== undefined && needsEntireHost(onHost));
        const shadowedBy = isExclusive ? onHost : byDomain.get(formatDomain(domain));
        if (shadowedBy === undefined) {
          byDomain.set(formatDomain(domain), claim);
          byHost.set(domain.host, onHost ?? claim);
        }
        claims.push(shadowedBy === undefined ? claim : { ...claim, shadowedBy });
      });
    }
  }
  return claims;
}
