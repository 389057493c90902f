import { hash } from 'node:crypto';

import { CONSOLE_ROUTE_ID, authServicesOf, routeIdOf, terminatesTls, type DomainClaim } from '@skep/model';
import type { WireProxy, WireRoutes } from '@skep/wire';

import type { AccessLists } from './access-lists.ts';
import { trialIdOf, type BackendSlots } from './backend-slots.ts';
import {
  MIDDLEWARE_MAP_FIELDS,
  authServiceKey,
  middlewareFlagsOf,
  middlewareOf,
  type MiddlewareFlag,
} from './middleware-fields.ts';
import type { AssignedRoute } from './proxy-input.ts';
import type { Servers } from './servers.ts';

/*
 * All text that users write reaches HAProxy as entries of one map, never as configuration. The map is matched by
 * longest prefix, and replaced atomically. A key that starts with `/` cannot be reached through the Host header.
 *
 *   HOST/PATH/                  the fields of ROUTE_FIELDS, separated by `|`
 *   /sni/HOST/                  the same, for a passthrough route
 *   /tls/HOST/                  `yes`, if the proxy terminates TLS and passthrough routes exist
 *   /acme/HOST/                 the account's thumbprint
 *   /user/LIST_ID/SHA256/       `yes`
 *   /allow4/LIST_ID/HEX_PREFIX  `yes`; likewise /allow6/
 *   /origin/LIST_ID/SHA256/     `yes`
 *   /paths/HOST/                `yes`, if the route or the access to it depends on the path
 *   /auth/DOMAIN|               the backend of an authentication service
 *   /caller/BACKEND/HEX_TAG/    `yes`, if the containers of that project may use the route; without a tag, all may
 *   /text/DIGEST/               a page or headers, in Base64; likewise /status/CODE/ for the default pages
 */

export const ROUTE_FIELDS = [
  'backend',
  'flags',
  'maxBody',
  'timeout',
  'prefix',
  'redirect',
  'cookie',
  'key',
  'networks',
  'users',
  ...MIDDLEWARE_MAP_FIELDS,
  'hold',
  'trial',
  'weight',
] as const;
export type RouteField = (typeof ROUTE_FIELDS)[number];

/** No flag is part of another, because HAProxy finds them by substring. */
export type RouteFlag =
  | 'https'
  | 'redirect'
  | 'plain'
  | 'allow'
  | 'auth'
  | 'limit'
  | 'timeout'
  | 'strip'
  | 'sticky'
  | 'log'
  | 'hold'
  | 'split'
  | MiddlewareFlag
  | 'console';

export type ServedClaim = Omit<DomainClaim<WireRoutes>, 'route'> & { readonly route: AssignedRoute };

interface Backends {
  readonly slots: BackendSlots;
  readonly servers: Readonly<Record<string, Servers>>;
}

type Fields = Partial<Record<RouteField, string | number | undefined>>;
type Entry = readonly [key: string, value: string];

/** The characters that a map file and the runtime API take literally. */
const SAFE_TEXT = /^[\w.,|/*~@+=-]+$/;

/** Returns the lines of the routes, and fills `lists`. An entry with other characters than the API accepts is left out. */
export function renderRouteMap(
  claims: readonly ServedClaim[],
  backends: Backends,
  settings: WireProxy,
  lists: AccessLists,
): string[] {
  const entries = new Map<string, string>();
  const hasPassthrough = claims.some(({ route }) => route.protocol === 'passthrough');
  const backendOf = ({ owner, route }: ServedClaim): string =>
    backends.slots.byRoute[routeIdOf(owner.id, route.name)]?.backend ?? '';
  const authServices = authServicesOf(claims);
  for (const claim of claims) {
    const { owner, route } = claim;
    const target = {
      ...backendFields(claim, backends),
      ...lists.add(route),
      ...middlewareOf(route, owner.routes, lists),
    };
    const authService = authServices.get(route.forwardAuth ?? '');
    const auth = authService
      ? [[authServiceKey(route.forwardAuth ?? ''), backendOf(authService)] as const]
      : [];
    const terminated =
      hasPassthrough && terminatesTls(claim.route) ? [[`/tls/${claim.host}/`, 'yes'] as const] : [];
    for (const [key, value] of [...domainEntries(claim, target, settings), ...terminated, ...auth]) {
      if (SAFE_TEXT.test(key) && SAFE_TEXT.test(value)) {
        entries.set(key, value);
      }
    }
  }
  return [...entries].map(([key, value]) => `${key} ${value}`);
}

/** Requests avoid a revision that has no task, unless that is the only one to get them. */
function backendFields({ owner, route, host }: ServedClaim, { slots, servers }: Backends): Fields {
  const routeId = routeIdOf(owner.id, route.name);
  const [backend = '', trial = ''] = [routeId, trialIdOf(routeId)].map((id) => slots.byRoute[id]?.backend);
  const hasServers = (name: string): boolean => Object.keys(servers[name] ?? {}).length > 0;
  const { specVersion, weight = 0, testHost } = owner.trial ?? {};
  const hold = owner.holdTimeoutMs && `${String(owner.holdTimeoutMs)},${owner.id}`;
  if (specVersion !== undefined && trial !== '' && host === testHost) {
    return { backend: trial, hold };
  }
  if (weight === 0 || !hasServers(trial)) {
    return { backend, hold };
  }
  return hasServers(backend) ? { backend, hold, trial, weight } : { backend: trial, hold };
}

function domainEntries(claim: ServedClaim, target: Fields, settings: WireProxy): Entry[] {
  const { host, path, route } = claim;
  if (route.protocol === 'passthrough') {
    return [
      [`/sni/${host}/`, formatRoute(target, { allow: route.allow.length > 0 })],
      [`${host}/`, formatRoute({}, { https: true })],
    ];
  }
  const { acmeThumbprint } = settings;
  const dependsOnPath = path !== '' || route.forwardAuth !== undefined || claim.owner.id === CONSOLE_ROUTE_ID;
  return [
    ...(dependsOnPath ? [[`/paths/${host}/`, 'yes'] as const] : []),
    [
      `${host}${path}/`,
      claim.isRedirect ? redirectValue(route, target) : routeValue(claim, target, settings),
    ],
    ...(terminatesTls(route) && acmeThumbprint !== undefined
      ? [[`/acme/${host}/`, acmeThumbprint] as const]
      : []),
  ];
}

function redirectValue(route: AssignedRoute, { hsts }: Fields): string {
  const [first] = route.domains;
  return formatRoute(
    { redirect: first?.host, prefix: first?.spelling ?? first?.path, hsts },
    { redirect: true, plain: !terminatesTls(route) },
  );
}

function routeValue(
  { owner, route, path, spelling = path }: ServedClaim,
  target: Fields,
  { consoleKey }: WireProxy,
): string {
  const isConsole = owner.id === CONSOLE_ROUTE_ID;
  const isStripped = route.stripPrefix && path !== '';
  return formatRoute(
    {
      ...target,
      maxBody: route.maxBodyBytes,
      timeout: route.timeoutMs,
      prefix: isStripped ? spelling : undefined,
      // One cookie per route, because routes can share a host.
      cookie: route.sticky
        ? `skep_${hash('sha256', routeIdOf(owner.id, route.name)).slice(0, 8)}`
        : undefined,
      key: isConsole ? consoleKey : undefined,
    },
    {
      https: terminatesTls(route) && !route.allowHttp,
      allow: route.allow.length > 0,
      auth: route.basicAuth !== undefined,
      limit: route.maxBodyBytes !== undefined,
      timeout: route.timeoutMs !== undefined,
      strip: isStripped,
      sticky: route.sticky,
      log: route.accessLog,
      hold: target.hold !== undefined,
      split: target.trial !== undefined,
      console: isConsole,
    },
  );
}

function formatRoute(fields: Fields, flags: Partial<Record<RouteFlag, boolean>>): string {
  const set = [
    ...Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? [flag] : [])),
    ...middlewareFlagsOf(fields),
  ];
  const values = { ...fields, flags: set.length === 0 ? 'none' : set.join(',') };
  return ROUTE_FIELDS.map((field) => String(values[field] ?? ''))
    .join('|')
    .replace(/\|+$/, '');
}
