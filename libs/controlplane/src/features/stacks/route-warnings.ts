import { listNames } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import {
  formatDomain,
  hasImplicitPort,
  isWildcardHost,
  nonHttpProtocolOf,
  routeLabelOf,
  routesOf,
  standardPortOf,
  wildcardOf,
  type Route,
  type ServiceSpec,
} from '@skep/model';
import { declaredPortOf } from '@skep/model/port-readiness';
import type { ReadTx } from '@skep/store';

type Domain = Route['domains'][number];

/** Warns about unlikely ports, and about ways around access restrictions. `tx` already has the changed services. */
export function routeWarnings(tx: ReadTx, changed: readonly ServiceSpec[]): FieldProblem[] {
  const usesExposedPorts = tx.cluster()?.portReadiness === true;
  const warnings = changed.flatMap((spec) => {
    const portsOf = (route: Route): number[] =>
      usesExposedPorts ? possiblePorts(spec, route) : [route.port];
    return [
      ...(usesExposedPorts ? [] : nonHttpPortWarnings(spec)),
      ...routesOf(spec)
        .filter(isRestricted)
        .flatMap((route) => [
          ...openPortWarnings(spec, route, portsOf(route)),
          ...openRouteWarnings(spec, route, portsOf),
        ]),
      ...neighboursOf(tx, spec).flatMap((other) => [
        ...nestedDomainWarnings(spec, other),
        ...nestedDomainWarnings(other, spec),
      ]),
    ];
  });
  return [...new Map(warnings.map((warning) => [warning.message, warning])).values()];
}

function restrictionsOf({ allow, basicAuth, forwardAuth }: Route): string[] {
  return [
    ...(allow.length === 0 ? [] : ['allow']),
    ...(basicAuth === undefined ? [] : ['basic-auth']),
    ...(forwardAuth === undefined ? [] : ['forward-auth']),
  ];
}

const isRestricted = (route: Route): boolean => restrictionsOf(route).length > 0;
const openRoutesOf = (spec: ServiceSpec): Route[] => routesOf(spec).filter((route) => !isRestricted(route));
const isWithin = (path: string, prefix: string): boolean => `${path}/`.startsWith(`${prefix}/`);
const listDomains = (domains: readonly Domain[]): string => listNames(domains.map(formatDomain));
const describeRestrictions = (route: Route): string =>
  `${restrictionsOf(route).join(' and ')} on ${listDomains(route.domains)}`;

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

function nonHttpPortWarnings(spec: ServiceSpec): FieldProblem[] {
  return routesOf(spec).flatMap((route) => {
    const protocol = nonHttpProtocolOf(route.port);
    if (protocol === undefined || !hasImplicitPort(spec, route)) {
      return [];
    }
    const label = routeLabelOf(route.name, 'port');
    const message = `${spec.name}: requests to ${listDomains(route.domains)} go to port ${String(route.port)}, which is usually ${protocol}; set the label ${label}`;
    return [{ path: `labels.${label}`, code: 'route_port', message }];
  });
}

function openPortWarnings(spec: ServiceSpec, route: Route, ports: readonly number[]): FieldProblem[] {
  return (spec.endpoint?.ports ?? [])
    .filter(({ protocol, targetPort }) => protocol === 'tcp' && ports.includes(targetPort))
    .filter(({ hostIp = '' }) => !hostIp.startsWith('127.') && hostIp !== '::1')
    .map(({ publishedPort = 0, targetPort }) => {
      const port = (publishedPort === 0 ? [targetPort] : [publishedPort, targetPort]).join(':');
      const message = `${spec.name}: the published port ${port} bypasses ${describeRestrictions(route)}; remove the port, because a domain does not need it, or block it in a firewall`;
      return { path: 'endpoint.ports', code: 'route_bypass', message };
    });
}

/** Finds open routes to all that `route` protects. An open path below it, such as a webhook's, is a deliberate exception. */
function openRouteWarnings(
  spec: ServiceSpec,
  route: Route,
  portsOf: (route: Route) => number[],
): FieldProblem[] {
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
    .flatMap(({ name, domains, stripPrefix }) => {
      const open = domains.filter((domain) =>
        taskPaths.some((path) => serves(domain, stripPrefix ? domain.path + path : path)),
      );
      const message = `${spec.name}: requests to ${listDomains(open)} reach the same port and bypass ${describeRestrictions(route)}; restrict that route too`;
      return open.length === 0
        ? []
        : [{ path: `labels.${routeLabelOf(name)}`, code: 'route_bypass', message }];
    });
}

/** Returns the other services whose domains can be inside those of `spec`, or around them. */
function neighboursOf(tx: ReadTx, spec: ServiceSpec): ServiceSpec[] {
  const services = routesOf(spec).flatMap((route) =>
    isRestricted(route) && route.domains.some(({ host }) => isWildcardHost(host))
      ? tx.list('service')
      : route.domains
          .flatMap(({ host }) => [host, wildcardOf(host)])
          .flatMap((host) => tx.servicesByDomain(host)),
  );
  return [...new Set(services)]
    .filter((other) => other.pendingDelete !== true && other.spec.name !== spec.name)
    .map((other) => other.spec);
}

/** Whether `inner` gets requests that would otherwise go to `outer`. */
function takesFrom(inner: Domain, outer: Domain): boolean {
  return inner.host === outer.host
    ? inner.path.startsWith(`${outer.path}/`)
    : outer.host === wildcardOf(inner.host) &&
        (isWithin(inner.path, outer.path) || isWithin(outer.path, inner.path));
}

function nestedDomainWarnings(outer: ServiceSpec, inner: ServiceSpec): FieldProblem[] {
  return routesOf(outer)
    .filter(isRestricted)
    .flatMap((route) => {
      const open = openRoutesOf(inner)
        // The sign-in pages must be public.
        .filter(({ domains }) => !domains.some((domain) => formatDomain(domain) === route.forwardAuth))
        .flatMap(({ domains }) => domains)
        .filter((domain) => route.domains.some((each) => takesFrom(domain, each)));
      const message = `${inner.name}: requests to ${listDomains(open)} are not covered by ${describeRestrictions(route)} of ${outer.name}; unless they are public, restrict that route too`;
      return open.length === 0 ? [] : [{ path: 'labels', code: 'route_bypass', message }];
    });
}
