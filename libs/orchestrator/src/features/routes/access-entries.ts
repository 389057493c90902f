import { SwarmError, memoizeByObject } from '@skep/kernel';
import type { Route, ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import type { ReadTx } from '@skep/store';

import { basicAuthUsersOf } from './basic-auth-users.ts';

/** The users and allowed networks that a proxy holds. */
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
  return [...new Map(lists)].reduce((sum, [, length]) => sum + length, 0);
}

/** Rejects growth beyond the limit. A cluster that is already above it can still update its services. */
export function assertAccessEntries(before: number, after: number): void {
  if (after > Math.max(before, ACCESS_ENTRIES_MAX)) {
    const message = `the routes of the cluster would have ${String(after)} basic-auth users and allowed networks, and the limit is ${String(ACCESS_ENTRIES_MAX)}; use the same secret or allow list for several routes, so that it counts once`;
    throw new SwarmError('resource_exhausted', message, {
      fields: [{ path: 'labels', code: 'resource_exhausted', message }],
    });
  }
}

const allowListKeyOf = memoizeByObject((route: Route) => route.allow.join());
