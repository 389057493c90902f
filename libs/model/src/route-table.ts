import { formatDomain, type Domain } from './domain-name.ts';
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

/**
 * Lists the domains of all routes. A passthrough route conflicts with every other route on its host. The API rejects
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
        const isExclusive = route.protocol === 'passthrough' || onHost?.route.protocol === 'passthrough';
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
