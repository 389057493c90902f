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
import type { Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { nodeName } from '../../core/lookup.ts';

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
  const authFindings = (domain: string, auth: string): Reason[] => {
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
    const findings = route.forwardAuth === undefined ? [] : authFindings(domain, route.forwardAuth);
    if (route.maintenance === true) {
      findings.push({ code: 'domain.maintenance', params: { domain } });
    }
    const isClosed = requiresMiddleware(route, owner.routes);
    if (older !== undefined && (isClosed || hasMiddleware(route))) {
      findings.push({
        code: isClosed ? 'domain.closedOnNode' : 'domain.optionsIgnored',
        params: { domain, node: nodeName(older) },
      });
    }
    return findings;
  };
}
