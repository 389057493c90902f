import { authServicesOf, type DomainClaim } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import type { StoredRouteOwner } from '@skep/orchestrator';
import type { Reason } from '@skep/reasons';

type Claim = DomainClaim<StoredRouteOwner>;

/** Returns a function that lists how maintenance and forward authentication affect a domain. */
export function middlewareFinder(
  claims: readonly Claim[],
  targetCounts: ReadonlyMap<StoredRouteOwner, number>,
): (claim: Claim) => Reason[] {
  const authServices = authServicesOf(claims);

  const authReasons = (domain: string, auth: string): Reason[] => {
    const owner = authServices.get(auth)?.owner;
    if (owner === undefined) {
      return [{ code: 'domain.authMissing', params: { domain, auth } }];
    }
    return targetCounts.get(owner) === 0
      ? [{ code: 'domain.authDown', params: { domain, service: owner.service?.spec.name } }]
      : [];
  };
  return (claim) => {
    const { route, isRedirect, shadowedBy } = claim;
    if (isRedirect || shadowedBy !== undefined) {
      return [];
    }
    const domain = formatDomain(claim);
    const reasons = route.forwardAuth === undefined ? [] : authReasons(domain, route.forwardAuth);
    if (route.maintenance === true) {
      reasons.push({ code: 'domain.maintenance', params: { domain } });
    }

    return reasons;
  };
}
