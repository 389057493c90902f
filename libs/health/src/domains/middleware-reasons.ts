import {
  authServicesOf,
  formatDomain,
  hasMiddleware,
  isProxyNode,
  proxySettingsOf,
  requiresMiddleware,
  supports,
  type DomainClaim,
} from '@skep/model';
import type { StoredRouteOwner } from '@skep/orchestrator';
import { nodeName, type Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

type Claim = DomainClaim<StoredRouteOwner>;

/** Returns a function that lists how maintenance, forward authentication and older nodes affect a domain. */
export function middlewareFinder(
  tx: ReadTx,
  claims: readonly Claim[],
  targetCounts: ReadonlyMap<StoredRouteOwner, number>,
): (claim: Claim) => Reason[] {
  const authServices = authServicesOf(claims);
  const settings = proxySettingsOf(tx.cluster());
  const older = tx
    .list('node')
    .find(
      (node) =>
        isProxyNode(settings, node) && supports(node, 'ingressProxy') && !supports(node, 'routeMiddleware'),
    );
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
    const { owner, route, isRedirect, shadowedBy } = claim;
    if (isRedirect || shadowedBy !== undefined) {
      return [];
    }
    const domain = formatDomain(claim);
    const reasons = route.forwardAuth === undefined ? [] : authReasons(domain, route.forwardAuth);
    if (route.maintenance === true) {
      reasons.push({ code: 'domain.maintenance', params: { domain } });
    }
    const isClosed = requiresMiddleware(route, owner.routes);
    if (older !== undefined && (isClosed || hasMiddleware(route))) {
      reasons.push({
        code: isClosed ? 'domain.closedOnNode' : 'domain.optionsIgnored',
        params: { domain, node: nodeName(older) },
      });
    }
    return reasons;
  };
}
