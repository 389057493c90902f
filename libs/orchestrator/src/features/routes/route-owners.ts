import {
  CONSOLE_ROUTE_ID,
  consoleRouteOf,
  proxySettingsOf,
  type RouteOwner,
  type Service,
} from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import type { ReadTx } from '@skep/store';

import { domainRanksOf, servedRoutesOf } from './served-routes.ts';

export interface StoredRouteOwner extends RouteOwner {
  /** Absent for the console. */
  readonly service?: Service;
}

/** Returns those of `services` that have routes, and the console if it has a domain. */
export function routeOwnersOf(
  tx: Pick<ReadTx, 'cluster' | 'find'>,
  services: readonly Service[] = tx.find('service', 'hasRoutes'),
): StoredRouteOwner[] {
  const consoleRoute = consoleRouteOf(proxySettingsOf(tx.cluster()));
  return [
    ...(consoleRoute === undefined ? [] : [{ id: CONSOLE_ROUTE_ID, createdAtMs: 0, routes: [consoleRoute] }]),
    ...services
      .filter((service) => servedRoutesOf(service).length > 0)
      .map((service) => ({
        id: service.id,
        createdAtMs: service.createdAtMs,
        routes: servedRoutesOf(service),
        ranks: domainRanksOf(service),
        service,
      })),
  ];
}

/** Returns the owners with only the routes of their specs. A route that is merely retained must not block a change. */
export function listedRouteOwnersOf(
  tx: Pick<ReadTx, 'cluster' | 'find'>,
  services?: readonly Service[],
): StoredRouteOwner[] {
  return routeOwnersOf(tx, services)
    .map((owner) =>
      owner.service === undefined ? owner : { ...owner, routes: routesOf(owner.service.spec) },
    )
    .filter(({ routes }) => routes.length > 0);
}
