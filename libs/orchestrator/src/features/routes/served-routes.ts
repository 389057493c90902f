import { memoizeByObject } from '@skep/kernel';
import { claimedDomainsOf, type Route, type ServedRoute, type Service, type ServiceSpec } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { routesOf } from '@skep/model/route-labels';

import { basicAuthSecretIdOf } from './basic-auth-users.ts';

type Source = Pick<Service, 'spec' | 'lastGood' | 'handover' | 'pendingDelete'>;

/** Marks a route that the spec no longer has. The name in a label cannot contain it. */
const RETAINED_SUFFIX = '_old';

/** Returns the name that a served route has or had in its label. */
export const labelNameOf = ({ name }: Route): string => name.replaceAll(RETAINED_SUFFIX, '');

export const domainNamesOf = (routes: readonly Route[]): string[] =>
  routes.flatMap(claimedDomainsOf).map(formatDomain);

export const isSameMode = (a: Route, b: Route): boolean =>
  (a.protocol === 'passthrough') === (b.protocol === 'passthrough');

/** Returns the first of `routes` that shares a domain with `route`. */
export function counterpartOf(route: Route, routes: readonly Route[]): Route | undefined {
  const names = new Set(route.domains.map(formatDomain));
  return routes.find(({ domains }) => domains.some((domain) => names.has(formatDomain(domain))));
}

function routesWithUsers(spec: ServiceSpec): ServedRoute[] {
  return routesOf(spec).map((route) => {
    const usersId = basicAuthSecretIdOf(spec, route);
    return usersId === undefined ? route : { ...route, usersId };
  });
}

/** Returns the routes with only the domains that pass a test. A route needs one that is not a redirect. */
export function filterDomains(
  routes: readonly ServedRoute[],
  isKept: (domain: string) => boolean,
): ServedRoute[] {
  return routes.flatMap((route) => {
    const domains = route.domains.filter((domain) => isKept(formatDomain(domain)));
    return domains.length === 0
      ? []
      : [{ ...route, domains, redirectFrom: route.redirectFrom.filter(isKept) }];
  });
}

/** Adds the domains of an earlier route that `routes` lack. */
function withRetained(routes: readonly ServedRoute[], earlier: ServedRoute): readonly ServedRoute[] {
  const listed = new Set(domainNamesOf(routes));
  const isMissing = (domain: string): boolean => !listed.has(domain);
  const [retained] = filterDomains([earlier], isMissing);
  if (retained === undefined) {
    const heir = counterpartOf(earlier, routes);
    const redirects = earlier.redirectFrom.filter(isMissing);
    return routes.map((route) =>
      route === heir ? { ...route, redirectFrom: [...route.redirectFrom, ...redirects] } : route,
    );
  }
  const names = new Set(routes.map((route) => route.name));
  let name = labelNameOf(earlier);
  while (names.has(name)) {
    name += RETAINED_SUFFIX;
  }
  return [...routes, { ...retained, name }];
}

const served = new WeakMap<Source, readonly ServedRoute[]>();

/**
 * Returns the routes that proxies serve for a service: those of its spec, of its last good revision, and of a handover. The
 * proxy applies `strip-prefix` and passthrough before it picks a task, so both follow the last good revision.
 */
export function servedRoutesOf(service: Source): readonly ServedRoute[] {
  let routes = service.pendingDelete === true ? [] : served.get(service);
  if (routes === undefined) {
    const good = service.lastGood === undefined ? [] : routesWithUsers(service.lastGood.spec);
    const current = routesWithUsers(service.spec).flatMap((route) => {
      const before = counterpartOf(route, good) ?? route;
      return isSameMode(route, before) ? [{ ...route, stripPrefix: before.stripPrefix }] : [];
    });
    routes = [...good, ...(service.handover?.outgoing ?? [])].reduce(withRetained, current);
    served.set(service, routes);
  }
  return routes;
}

const rankedOf = memoizeByObject((service: Source) => ({ ranks: rankDomains(service) }));

/** Returns `RouteOwner.ranks`. A listed domain precedes a retained one, then a ceded one, then an incoming one. */
export const domainRanksOf = (service: Source): Record<string, number> | undefined => rankedOf(service).ranks;

function rankDomains(service: Source): Record<string, number> | undefined {
  const { spec, lastGood, handover } = service;
  if ((lastGood ?? handover) === undefined) {
    return undefined;
  }
  const listed = new Set(domainNamesOf(routesOf(spec)));
  const retained = domainNamesOf(servedRoutesOf(service)).filter((domain) => !listed.has(domain));
  const ranks = [retained, handover?.ceded, handover?.incoming].flatMap((domains = [], index) =>
    domains.map((domain) => [domain, index + 1] as const),
  );
  return ranks.length === 0 ? undefined : Object.fromEntries(ranks);
}
