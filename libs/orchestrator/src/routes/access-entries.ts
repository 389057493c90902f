import { SwarmError, memoizeByObject } from '@skep/kernel';
import { isProxyNode, proxySettingsOf, routesOf, supports, type Route, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { basicAuthUsersOf } from './basic-auth-users.ts';

/** The users and allowed networks that a proxy holds. This many digests fit into one frame for an older agent. */
export const ACCESS_ENTRIES_MAX = 200_000;

/** Counts the users and allowed networks of all routes. `change` replaces or adds the spec of one service. */
export function countAccessEntries(
  tx: ReadTx,
  change?: { readonly id: string | undefined; readonly spec: ServiceSpec },
): number {
  const specs = tx
    .find('service', 'hasAccessLists')
    .filter(({ id }) => id !== change?.id)
    .map(({ spec }) => spec);
  const lists = [...specs, ...(change === undefined ? [] : [change.spec])].flatMap((spec) =>
    routesOf(spec).flatMap((route): (readonly [key: unknown, length: number])[] => {
      const parsed = basicAuthUsersOf(spec, route, (id) => tx.get('secret', id));
      const users = parsed?.ok === true ? parsed.value : [];
      return [
        [users, users.length],
        [allowListKeyOf(route), route.allow.length],
        [route.maintenanceAllow?.join(), route.maintenanceAllow?.length ?? 0],
      ];
    }),
  );
  return (hasOlderProxy(tx) ? lists : [...new Map(lists)]).reduce((sum, [, length]) => sum + length, 0);
}

/** Rejects growth beyond the limit. A cluster that is already above it can still update its services. */
export function assertAccessEntries(tx: ReadTx, before: number, after: number): void {
  if (after > Math.max(before, ACCESS_ENTRIES_MAX)) {
    const remedy = hasOlderProxy(tx)
      ? 'upgrade all nodes, so that a list that routes share counts once'
      : 'use the same secret or allow list for several routes, so that it counts once';
    const message = `the routes of the cluster would have ${String(after)} basic-auth users and allowed networks, and the limit is ${String(ACCESS_ENTRIES_MAX)}; ${remedy}`;
    throw new SwarmError('resource_exhausted', message, {
      fields: [{ path: 'labels', code: 'resource_exhausted', message }],
    });
  }
}

/** Whether a node's proxy needs a copy of a list for each route. */
function hasOlderProxy(tx: ReadTx): boolean {
  const settings = proxySettingsOf(tx.cluster());
  return tx
    .list('node')
    .some(
      (node) => !supports(node, 'userLists') && supports(node, 'ingressProxy') && isProxyNode(settings, node),
    );
}

const allowListKeyOf = memoizeByObject((route: Route) => route.allow.join());
