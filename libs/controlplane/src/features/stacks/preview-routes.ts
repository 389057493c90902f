// Moves the domains of a stack below the host name of its preview.
import { specificAddress, type Labels, type Route, type ServiceSpec } from '@skep/model';
import { formatDomain, isWildcardHost } from '@skep/model/domain-name';
import { hasImplicitPort, isRouteLabel, routeLabelOf, routesOf } from '@skep/model/route-labels';

const LABEL_LENGTH_MAX = 63;

/** Returns the preview's host for each host of the services. All are directly below one domain, for a wildcard certificate. */
export function previewHosts(services: readonly ServiceSpec[], primary: string): Map<string, string> {
  const all = services.flatMap(httpRoutesOf).flatMap(({ domains }) => domains.map(({ host }) => host));
  const hosts = new Map(all.includes(primary) ? [[primary, primary]] : []);
  const space = LABEL_LENGTH_MAX - primary.indexOf('.') - '99--'.length;
  for (const host of all.filter((each) => !isWildcardHost(each))) {
    const used = new Set(hosts.values());
    const first = host.slice(0, host.search(/\.|$/)).slice(0, space);
    const candidates = [primary, `${first}--${primary}`, `${first}${String(hosts.size)}--${primary}`];
    const free = candidates.find((each) => !used.has(each)) ?? primary;
    // A rollback converts a stack again.
    hosts.set(host, hosts.get(host) ?? (host.endsWith(`--${primary}`) ? host : free));
  }
  return hosts;
}

/** The proxy can neither protect nor hold a passthrough connection. */
const httpRoutesOf = (spec: ServiceSpec): Route[] =>
  routesOf(spec).filter(({ protocol }) => protocol !== 'passthrough');

/** Returns the labels of a service with its routes on the preview's hosts. Without `hosts`, it gets no route. */
export function withPreviewRoutes(spec: ServiceSpec, hosts: ReadonlyMap<string, string>): Labels {
  const entries = Object.entries(spec.labels ?? {});
  const routes = httpRoutesOf(spec).flatMap((route): [string, string][] => {
    const label = (option?: string): string => routeLabelOf(route.name, option);
    const domains = route.domains.flatMap(({ host, path, spelling = path }) => {
      const mapped = hosts.get(host);
      return mapped === undefined ? [] : formatDomain({ host: mapped, path: spelling });
    });
    const options = entries.filter(
      ([key]) => key.startsWith(`${label()}.`) && key !== label('redirect-from'),
    );
    const auth = route.forwardAuth?.replace(/^[^/]+/, (host) => hosts.get(host) ?? host);
    const changed = {
      [label()]: domains.join(','),
      // The preview publishes no port from which the route could take it.
      [label('port')]: hasImplicitPort(spec, route) ? undefined : String(route.port),
      [label('forward-auth')]: auth,
    };
    const set = Object.entries(changed).filter((entry): entry is [string, string] => entry[1] !== undefined);
    return domains.length === 0 ? [] : [...options, ...set];
  });
  return Object.fromEntries([...entries.filter(([key]) => !isRouteLabel(key)), ...routes]);
}

/** Gives a stack that only publishes ports a domain, on its first service with an HTTP port on all addresses. */
export function withDefaultRoute(services: readonly ServiceSpec[], host: string): readonly ServiceSpec[] {
  if (services.some((spec) => routesOf(spec).length > 0)) {
    return services;
  }
  const routed = (spec: ServiceSpec): ServiceSpec | undefined =>
    (spec.endpoint?.ports ?? [])
      .filter(({ hostIp }) => specificAddress(hostIp) === undefined)
      .map((port) => ({
        ...spec,
        endpoint: { ports: [port] },
        labels: { ...spec.labels, [routeLabelOf('')]: host },
      }))
      .find((each) => routesOf(each).some((route) => !hasImplicitPort(each, route)));
  const index = services.findIndex((spec) => routed(spec) !== undefined);
  return services.map((spec, position) => (position === index ? (routed(spec) ?? spec) : spec));
}
