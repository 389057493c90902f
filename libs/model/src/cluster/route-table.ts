import { formatDomain, type Domain } from '../base/domain-name.ts';
import { claimedDomainsOf, type Route } from '../routes/route.ts';
import { CONSOLE_ROUTE_ID } from './proxy-settings.ts';

/** The routes of one service, or of the console. */
export interface RouteOwner {
  readonly id: string;
  readonly createdAtMs: number;
  readonly routes: readonly Route[];
  /** By domain; the default is 0. In a conflict, the lower rank wins. */
  readonly ranks?: Readonly<Record<string, number>> | undefined;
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
 * conflicts, but two concurrent requests can both pass that check; of equal ranks, the older owner then keeps the domain.
 */
export function domainClaimsOf<T extends RouteOwner>(owners: Iterable<T>): DomainClaim<T>[] {
  const byDomain = new Map<string, DomainClaim<T>>();
  const byHost = new Map<string, DomainClaim<T>>();
  const rankOf = (claim: DomainClaim<T>): number => {
    const { ranks } = claim.owner;
    return ranks !== undefined && Object.hasOwn(ranks, formatDomain(claim))
      ? (ranks[formatDomain(claim)] ?? 0)
      : 0;
  };
  return [...owners]
    .sort((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1))
    .flatMap(claimsOf)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((claim) => {
      const onHost = byHost.get(claim.host);
      const isExclusive = needsEntireHost(claim) || (onHost !== undefined && needsEntireHost(onHost));
      const shadowedBy = isExclusive ? onHost : byDomain.get(formatDomain(claim));
      if (shadowedBy !== undefined) {
        return { ...claim, shadowedBy };
      }
      byDomain.set(formatDomain(claim), claim);
      byHost.set(claim.host, onHost ?? claim);
      return claim;
    });
}

function claimsOf<T extends RouteOwner>(owner: T): DomainClaim<T>[] {
  return owner.routes.flatMap((route) =>
    claimedDomainsOf(route).map((domain, index) => ({
      ...domain,
      owner,
      route,
      isRedirect: index >= route.domains.length,
    })),
  );
}

/**
 * Returns the claims that `forward-auth` can name, by domain. Only the exact domain counts: after the removal of an
 * authentication service, the route of a shorter path or a wildcard would admit everyone with its status 200.
 */
export function authServicesOf<T extends DomainClaim<RouteOwner>>(claims: readonly T[]): Map<string, T> {
  const usable = claims.filter(
    (claim) =>
      claim.shadowedBy === undefined &&
      !claim.isRedirect &&
      !needsEntireHost(claim) &&
      claim.route.forwardAuth === undefined,
  );
  return new Map(usable.map((claim) => [formatDomain(claim), claim]));
}
