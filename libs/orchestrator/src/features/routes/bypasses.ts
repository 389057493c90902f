// Finds the ways around the access restrictions of a route that are not marked as public.
import { nonHttpProtocolOf, type PortConfig, type Route, type ServiceSpec } from '@skep/model';
import { formatDomain, isWildcardHost, wildcardOf } from '@skep/model/domain-name';
import { declaredPortOf } from '@skep/model/port-readiness';
import { hasImplicitPort, routeLabelOf, routesOf, standardPortOf } from '@skep/model/route-labels';
import { settingValue } from '@skep/model/settings';
import { projectOf, type ReadTx } from '@skep/store';

type Domain = Route['domains'][number];

const PUBLIC_PORTS_LABEL = 'skep.public-ports';
const DOMAINS_SHOWN = 3;

export interface Bypass {
  /** The route with the restriction. */
  readonly route: Route;
  /** What leads around it. */
  readonly via: PortConfig | Route;
  /** The field of the spec. */
  readonly path: string;
  readonly message: string;
}

/** Returns the options of a route that decide who may connect. */
export function accessOptionsOf({ allow, basicAuth, forwardAuth }: Route): string[] {
  return [
    ...(allow.length === 0 ? [] : ['allow']),
    ...(basicAuth === undefined ? [] : ['basic-auth']),
    ...(forwardAuth === undefined ? [] : ['forward-auth']),
  ];
}

const isRestricted = (route: Route): boolean => accessOptionsOf(route).length > 0;
const openRoutesOf = (spec: ServiceSpec): Route[] =>
  routesOf(spec).filter((route) => !isRestricted(route) && route.isPublic !== true);
const isWithin = (path: string, prefix: string): boolean => `${path}/`.startsWith(`${prefix}/`);
const listDomains = (domains: readonly Domain[]): string =>
  domains.slice(0, DOMAINS_SHOWN).map(formatDomain).join(', ') +
  (domains.length > DOMAINS_SHOWN ? ' and others' : '');
const describeRestrictions = (route: Route): string =>
  `${accessOptionsOf(route).join(' and ')} on ${listDomains(route.domains)}`;
const routeRemedy = ({ name }: Route): string =>
  `restrict that route too, or mark it as public with the label ${routeLabelOf(name, 'public')}=true`;

/** Returns the published ports and the routes of a service that bypass one of its own routes. */
export function ownBypassesOf(spec: ServiceSpec, usesExposedPorts = true): Bypass[] {
  const portsOf = (route: Route): number[] => (usesExposedPorts ? possiblePorts(spec, route) : [route.port]);
  return routesOf(spec)
    .filter(isRestricted)
    .flatMap((route) => [...openPorts(spec, route, portsOf(route)), ...openRoutes(spec, route, portsOf)]);
}

/** Adds the bypasses between a service and the others of its project, except those that are `leaving`. */
export function bypassesOf(
  tx: ReadTx,
  spec: ServiceSpec,
  leaving: ReadonlySet<string> = new Set(),
): Bypass[] {
  return [
    ...ownBypassesOf(spec, tx.cluster()?.portReadiness === true),
    ...neighboursOf(tx, spec)
      .filter(({ name }) => !leaving.has(name))
      .flatMap((other) => [...nestedDomains(spec, other), ...nestedDomains(other, spec)]),
  ];
}

/** The image decides an implicit port. Unless the spec points to one, it can be any that the service uses for HTTP. */
function possiblePorts(spec: ServiceSpec, route: Route): number[] {
  if (!hasImplicitPort(spec, route)) {
    return [route.port];
  }
  const standard = standardPortOf(route.protocol);
  const declared = declaredPortOf(spec, route);
  const published = (spec.endpoint?.ports ?? []).map(({ targetPort }) => targetPort);
  return declared !== undefined || published.includes(standard)
    ? [standard, declared ?? standard]
    : [standard, ...published.filter((port) => nonHttpProtocolOf(port) === undefined)];
}

function openPorts(spec: ServiceSpec, route: Route, ports: readonly number[]): Bypass[] {
  const marked = settingValue(spec.labels, PUBLIC_PORTS_LABEL) ?? [];
  return (spec.endpoint?.ports ?? [])
    .filter(
      ({ protocol, targetPort }) =>
        protocol === 'tcp' && ports.includes(targetPort) && !marked.includes(targetPort),
    )
    .filter(({ hostIp = '' }) => !hostIp.startsWith('127.') && hostIp !== '::1')
    .map((via) => {
      const { publishedPort = 0, targetPort } = via;
      const port = (publishedPort === 0 ? [targetPort] : [publishedPort, targetPort]).join(':');
      const message = `the published port ${port} bypasses ${describeRestrictions(route)}; remove the port, which a domain does not need, bind it to 127.0.0.1, or mark it as public with the label ${PUBLIC_PORTS_LABEL}=${[...marked, targetPort].join(',')}`;
      return { route, via, path: 'endpoint.ports', message };
    });
}

/** Finds open routes to all that `route` protects. An open path below it, such as a webhook's, is a deliberate exception. */
function openRoutes(spec: ServiceSpec, route: Route, portsOf: (route: Route) => number[]): Bypass[] {
  const taskPaths = [...new Set(route.domains.map(({ path }) => (route.stripPrefix ? '' : path)))];
  const byHost = Map.groupBy(
    routesOf(spec).flatMap(({ domains }) => domains),
    ({ host }) => host,
  );
  const serves = ({ host, path }: Domain, requested: string): boolean =>
    isWithin(requested, path) &&
    !(byHost.get(host) ?? []).some(
      (each) => each.path.length > path.length && isWithin(requested, each.path),
    );
  return openRoutesOf(spec)
    .filter((open) => portsOf(open).some((port) => portsOf(route).includes(port)))
    .flatMap((via) => {
      const { name, domains, stripPrefix } = via;
      const open = domains.filter((domain) =>
        taskPaths.some((path) => serves(domain, stripPrefix ? domain.path + path : path)),
      );
      const message = `requests to ${listDomains(open)} reach the same port and bypass ${describeRestrictions(route)}; ${routeRemedy(via)}`;
      return open.length === 0 ? [] : [{ route, via, path: `labels.${routeLabelOf(name)}`, message }];
    });
}

/** Returns the other services whose domains can be inside those of `spec`, or around them. */
function neighboursOf(tx: ReadTx, spec: ServiceSpec): ServiceSpec[] {
  const services = routesOf(spec).flatMap((route) =>
    isRestricted(route) && route.domains.some(({ host }) => isWildcardHost(host))
      ? tx.find('service', 'hasRoutes')
      : route.domains
          .flatMap(({ host }) => [host, wildcardOf(host)])
          .flatMap((host) => tx.servicesByDomain(host)),
  );
  return [...new Set(services)]
    .filter((other) => other.pendingDelete !== true && other.spec.name !== spec.name)
    .map((other) => other.spec)
    .filter(({ name }) => projectOf(tx, name) === projectOf(tx, spec.name));
}

/** Whether `inner` gets requests that would otherwise go to `outer`. */
function takesFrom(inner: Domain, outer: Domain): boolean {
  return inner.host === outer.host
    ? inner.path.startsWith(`${outer.path}/`)
    : outer.host === wildcardOf(inner.host) &&
        (isWithin(inner.path, outer.path) || isWithin(outer.path, inner.path));
}

function nestedDomains(outer: ServiceSpec, inner: ServiceSpec): Bypass[] {
  return routesOf(outer)
    .filter(isRestricted)
    .flatMap((route) =>
      openRoutesOf(inner)
        // The sign-in pages must be public.
        .filter(({ domains }) => !domains.some((domain) => formatDomain(domain) === route.forwardAuth))
        .flatMap((via) => {
          const open = via.domains.filter((domain) => route.domains.some((each) => takesFrom(domain, each)));
          const message = `requests to ${listDomains(open)} of ${inner.name} are not covered by ${describeRestrictions(route)} of ${outer.name}; ${routeRemedy(via)}`;
          return open.length === 0 ? [] : [{ route, via, path: 'labels', message }];
        }),
    );
}
