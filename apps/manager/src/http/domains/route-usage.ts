import type { RouteUsage } from '@skep/contract';
import type { RouteTraffic, UsageView } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import { routeIdOf } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { routeOwnersOf } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import { percentilesOf } from '@skep/wire';

export interface MeasuredRoute extends Omit<RouteUsage, 'usage'> {
  readonly traffic: RouteTraffic | undefined;
}

/** Lists all routes with their traffic. */
export function measureRoutes(tx: ReadTx, usage: UsageView): MeasuredRoute[] {
  return routeOwnersOf(tx).flatMap(({ id: ownerId, service, routes }) =>
    routes.map(({ name, domains: [first] }) => {
      const id = routeIdOf(ownerId, name);
      return {
        id,
        domain: first === undefined ? '' : formatDomain(first),
        ...(service && { service: { id: service.id, name: service.spec.name } }),
        traffic: usage.route(id),
      };
    }),
  );
}

export function toRouteUsage({ traffic, ...route }: MeasuredRoute): RouteUsage {
  return defined({
    ...route,
    usage:
      traffic &&
      defined<NonNullable<RouteUsage['usage']>>({
        atMs: traffic.atMs,
        intervalMs: traffic.everyMs,
        requestsPerSecond: traffic.perSecond.requestsTotal,
        clientErrorsPerSecond: traffic.perSecond.clientErrorsTotal,
        serverErrorsPerSecond: traffic.perSecond.serverErrorsTotal,
        latencyMs: traffic.latencyMs,
        ...percentilesOf(traffic.latencyRates),
      }),
  });
}
