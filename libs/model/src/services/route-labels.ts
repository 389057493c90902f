import { ok, type Result } from '@skep/kernel/errors';

import { formatDomain, isWildcardHost } from '../base/domain-name.ts';
import { nonHttpProtocolOf } from '../routes/non-http-ports.ts';
import { ROUTE_CERTIFICATES, ROUTE_PROTOCOLS, claimedDomainsOf } from '../routes/route-basics.ts';
import type { Route, RouteProtocol } from '../routes/route.ts';
import { valueProblem } from '../settings/labels.ts';
import { HEADER_OPTIONS, withHeader } from '../settings/route-headers.ts';
import { MIDDLEWARE_SETTINGS, ROUTE_SETTINGS } from '../settings/route-settings.ts';
import { parseNetwork } from '../settings/route-types.ts';
import { invalid } from '../settings/value-types.ts';
import type { PortConfig } from './service.ts';

export { HEADER_OPTIONS, ROUTE_CERTIFICATES, ROUTE_PROTOCOLS, parseNetwork };

/**
 * The service label that lists the domains of a route. `skep.domain.OPTION` sets an option, and `skep.domain-NAME` starts
 * another route.
 */
export const DOMAIN_LABEL = 'skep.domain';

const ROUTE_LABEL = /^skep\.domain(?:-([^.]*))?(?:\.(.*))?$/s;
const ROUTE_NAME = /^[a-z0-9][a-z0-9-]{0,31}$/;
const ROUTES_MAX = 32;
const FIELDS = new Map(Object.entries(ROUTE_SETTINGS));

type OptionOf<Label> = Label extends `skep.domain.${infer Option}` ? Option : never;
export type RouteOption = OptionOf<keyof typeof ROUTE_SETTINGS>;
export const ROUTE_OPTIONS = [...FIELDS.keys()].flatMap(
  (label) => routeOptionOf(label) ?? [],
) as RouteOption[];

/** The options that apply to a passthrough route. The others need to read HTTP. */
const PASSTHROUGH_OPTIONS: readonly string[] = ['port', 'protocol', 'allow', 'public', 'proxy-protocol'];

/** Returns the label of a route's domains, or of one of its options. */
export function routeLabelOf(routeName: string, option?: string): string {
  return `${DOMAIN_LABEL}${routeName === '' ? '' : `-${routeName}`}${option === undefined ? '' : `.${option}`}`;
}

export function isRouteLabel(label: string): boolean {
  return ROUTE_LABEL.test(label);
}

/** Returns the option that a label sets, without the name of a header. */
function routeOptionOf(label: string): string | undefined {
  return ROUTE_LABEL.exec(label)?.[2]?.split('.')[0];
}

/** Whether a label sets a field of `RouteMiddleware`. */
export function isMiddlewareLabel(label: string): boolean {
  const option = routeOptionOf(label) ?? '';
  return routeLabelOf('', option) in MIDDLEWARE_SETTINGS || HEADER_OPTIONS.some((each) => each === option);
}

/** The parts of a service spec that determine its routes. */
export interface RouteSource {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly endpoint?: { readonly ports?: readonly PortConfig[] | undefined } | undefined;
}

export type ParsedRoutes =
  | { readonly ok: true; readonly routes: readonly Route[] }
  | { readonly ok: false; readonly label: string; readonly problem: string };

const problemIn = (label: string, problem: string): ParsedRoutes => ({ ok: false, label, problem });

/** Parses the routes of a service. Returns the first invalid label, with the reason and the remedy. */
export function parseRoutes(spec: RouteSource): ParsedRoutes {
  const byName = new Map<string, Map<string | undefined, string>>();
  for (const [label, value] of Object.entries(spec.labels ?? {})) {
    const [match, name, option] = ROUTE_LABEL.exec(label) ?? [];
    if (match === undefined) {
      continue;
    }
    if (name !== undefined && !ROUTE_NAME.test(name)) {
      return problemIn(label, 'a route name has up to 32 lowercase letters, digits and hyphens');
    }
    byName.set(name ?? '', (byName.get(name ?? '') ?? new Map<string, string>()).set(option, value.trim()));
  }
  if (byName.size > ROUTES_MAX) {
    return problemIn(
      DOMAIN_LABEL,
      `a service can have ${String(ROUTES_MAX)} routes; list several domains in one`,
    );
  }
  const routes: Route[] = [];
  for (const [name, values] of [...byName].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const parsed = parseRoute(name, values, spec);
    if (!parsed.ok) {
      return parsed;
    }
    routes.push(...parsed.routes);
  }
  return duplicateIn(routes) ?? { ok: true, routes };
}

function parseRoute(
  name: string,
  values: ReadonlyMap<string | undefined, string>,
  spec: RouteSource,
): ParsedRoutes {
  const options: Partial<Route> = {};
  for (const [option, text] of values) {
    const parsed = parseOption(name, option, text, options);
    if (!parsed.ok) {
      return problemIn(routeLabelOf(name, option), parsed.error.message);
    }
    Object.assign(options, parsed.value);
  }
  const { domains, protocol = 'http' } = options;
  const optionNames = [...values.keys()].filter((option) => option !== undefined);
  if (domains === undefined) {
    return problemIn(
      routeLabelOf(name, optionNames[0]),
      `the route has no domain; add the label ${routeLabelOf(name)}, or remove this one`,
    );
  }
  const unusable = optionNames.find((option) => !PASSTHROUGH_OPTIONS.includes(option));
  if (protocol === 'passthrough' && unusable !== undefined) {
    return problemIn(
      routeLabelOf(name, unusable),
      'the proxy cannot read passthrough traffic; remove the label',
    );
  }
  const route: Route = {
    name,
    redirectFrom: [],
    port: defaultPort(spec, protocol),
    certificate: 'auto',
    allowHttp: false,
    stripPrefix: false,
    sticky: false,
    allow: [],
    accessLog: false,
    ...options,
    domains,
    protocol,
  };
  return contradictionIn(route) ?? { ok: true, routes: [route] };
}

function parseOption(
  name: string,
  option: string | undefined,
  text: string,
  earlier: Partial<Route>,
): Result<Partial<Route>> {
  const setting = FIELDS.get(routeLabelOf('', option));
  if (setting !== undefined) {
    const parsed = setting.type.parse(text);
    return parsed.ok ? ok(parsed.value === undefined ? {} : { [setting.field]: parsed.value }) : parsed;
  }
  const problem = valueProblem(routeLabelOf(name, option), text);
  return problem === undefined ? withHeader(earlier, option ?? '', text) : invalid(problem);
}

function onlyTargetPort({ endpoint }: RouteSource): number | undefined {
  const tcp = (endpoint?.ports ?? []).filter((each) => each.protocol === 'tcp');
  const [only, other] = new Set(tcp.map(({ targetPort }) => targetPort));
  return other === undefined ? only : undefined;
}

/** The default is the service's only TCP target port, and otherwise the standard port of the protocol. */
function defaultPort(spec: RouteSource, protocol: RouteProtocol): number {
  return onlyTargetPort(spec) ?? standardPortOf(protocol);
}

export const standardPortOf = (protocol: RouteProtocol): number =>
  protocol === 'https' || protocol === 'passthrough' ? 443 : 80;

/** Whether the spec names no port that suits a route. With port readiness, each task then resolves the port. */
export function hasImplicitPort(spec: RouteSource, { name, protocol }: Route): boolean {
  const published = onlyTargetPort(spec);
  const other = nonHttpProtocolOf(published ?? 0);
  // Passthrough carries any protocol that uses TLS.
  const isUnsuitable = protocol === 'passthrough' ? other === 'SSH' : other !== undefined;
  return spec.labels?.[routeLabelOf(name, 'port')] === undefined && (published === undefined || isUnsuitable);
}

function contradictionIn(route: Route): ParsedRoutes | undefined {
  const { name, domains, redirectFrom, protocol } = route;
  if (protocol === 'passthrough' && domains.some(({ path }) => path !== '')) {
    return problemIn(
      routeLabelOf(name),
      'the proxy cannot read the path of passthrough traffic; remove the path',
    );
  }
  if (protocol !== 'passthrough' && route.proxyProtocol === true) {
    return problemIn(
      routeLabelOf(name, 'proxy-protocol'),
      'it needs the protocol passthrough; remove the label, and read the client address from X-Forwarded-For',
    );
  }
  if (redirectFrom.length > 0 && isWildcardHost(domains[0]?.host ?? '')) {
    return problemIn(
      routeLabelOf(name, 'redirect-from'),
      'redirects lead to the first domain, which is a wildcard; list another domain first',
    );
  }
  const problem = forwardAuthProblemOf(route);
  return problem && problemIn(routeLabelOf(name, problem[0]), problem[1]);
}

/** Returns the option that makes a route's forward authentication unusable, and the reason. */
function forwardAuthProblemOf(route: Route): readonly [option: string, problem: string] | undefined {
  const { forwardAuth, forwardAuthPath, forwardAuthHeaders } = route;
  if (forwardAuth === undefined) {
    const option = forwardAuthPath === undefined ? 'forward-auth-headers' : 'forward-auth-path';
    return (forwardAuthPath ?? forwardAuthHeaders) === undefined
      ? undefined
      : [option, 'the route has no forward authentication; set forward-auth, or remove the label'];
  }
  if (forwardAuthPath === undefined) {
    // There is no default, because a sign-in page at `/` would admit everyone with its status 200.
    return [
      'forward-auth',
      'also set forward-auth-path to the path that checks requests, such as /oauth2/auth',
    ];
  }
  return claimedDomainsOf(route).map(formatDomain).includes(forwardAuth)
    ? ['forward-auth', 'a route cannot authenticate itself; use a domain of the authentication service']
    : undefined;
}

function duplicateIn(routes: readonly Route[]): ParsedRoutes | undefined {
  const seen = new Set<string>();
  for (const route of routes) {
    for (const domain of claimedDomainsOf(route).map(formatDomain)) {
      if (seen.has(domain)) {
        return problemIn(routeLabelOf(route.name), `${domain} is listed twice; remove one`);
      }
      seen.add(domain);
    }
  }
  return undefined;
}

/** Whether a route has users or allowed networks. */
export const hasAccessList = ({ allow, basicAuth, maintenanceAllow }: Route): boolean =>
  allow.length > 0 || (basicAuth ?? maintenanceAllow) !== undefined;

const NO_ROUTES: readonly Route[] = [];
const parsedSpecs = new WeakMap<RouteSource, readonly Route[]>();

/** Returns the routes of a stored spec. Invalid labels give no routes. */
export function routesOf(spec: RouteSource): readonly Route[] {
  if (spec.labels === undefined) {
    return NO_ROUTES;
  }
  let routes = parsedSpecs.get(spec);
  if (routes === undefined) {
    const parsed = parseRoutes(spec);
    routes = parsed.ok ? parsed.routes : NO_ROUTES;
    parsedSpecs.set(spec, routes);
  }
  return routes;
}
