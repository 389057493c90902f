import { parseDomain, parseHostName } from '../base/domain-name.ts';
import { ROUTE_CERTIFICATES, ROUTE_PROTOCOLS } from '../routes/route-basics.ts';
import type { Route } from '../routes/route.ts';
import { headerNames, headerValue } from './route-headers.ts';
import {
  authDomain,
  authPath,
  bodySize,
  flag,
  hsts,
  networks,
  origins,
  page,
  rateLimit,
  secretName,
  toggle,
} from './route-types.ts';
import type { Setting, SettingOptions, ValueType } from './setting.ts';
import { duration, listOf, oneOf, port } from './value-types.ts';

export interface RouteSetting extends Setting {
  readonly field: keyof Route;
}

function option<K extends keyof Route>(
  field: K,
  type: ValueType<Route[K]>,
  help: string,
  options?: SettingOptions,
): RouteSetting {
  return { field, type: { ...type, parse: (text) => type.parse(text.trim()) }, help, ...options };
}

const OFF = { default: 'false' };
const RESTRICTION = { isRestriction: true } as const;
const OF_MAINTENANCE = { optionOf: 'skep.domain.maintenance' };
const OF_FORWARD_AUTH = { optionOf: 'skep.domain.forward-auth' };
const domains = listOf('host names, each with an optional path', parseDomain);
const hosts = listOf('host names', parseHostName);

/** The fields of `RouteMiddleware`. */
export const MIDDLEWARE_SETTINGS = {
  'skep.domain.hsts': option('hsts', hsts, 'send Strict-Transport-Security', OFF),
  'skep.domain.remove-request-headers': option(
    'removeRequestHeaders',
    headerNames,
    'headers to remove from requests',
  ),
  'skep.domain.remove-response-headers': option(
    'removeResponseHeaders',
    headerNames,
    'headers to remove from responses',
  ),
  'skep.domain.cors-origins': option('corsOrigins', origins, 'origins that may send cross-origin requests'),
  'skep.domain.compress': option('compress', toggle, 'compress text responses', OFF),
  'skep.domain.rate-limit': option(
    'rateLimit',
    rateLimit,
    'highest request rate of each client',
    RESTRICTION,
  ),
  'skep.domain.maintenance': option('maintenance', toggle, 'respond with the maintenance page', {
    ...OFF,
    ...RESTRICTION,
  }),
  'skep.domain.maintenance-allow': option(
    'maintenanceAllow',
    networks,
    'clients exempt from maintenance',
    OF_MAINTENANCE,
  ),
  'skep.domain.maintenance-page': option(
    'maintenancePage',
    page,
    'custom page for maintenance mode',
    OF_MAINTENANCE,
  ),
  'skep.domain.error-page': option('errorPage', page, 'custom page for errors of the proxy'),
  'skep.domain.forward-auth': option(
    'forwardAuth',
    authDomain,
    'service that authenticates each request',
    RESTRICTION,
  ),
  'skep.domain.forward-auth-path': option(
    'forwardAuthPath',
    authPath,
    'path that forward-auth requests',
    OF_FORWARD_AUTH,
  ),
  'skep.domain.forward-auth-headers': option(
    'forwardAuthHeaders',
    headerNames,
    'identity headers that the authentication service sets',
    OF_FORWARD_AUTH,
  ),
  'skep.domain.proxy-protocol': option(
    'proxyProtocol',
    toggle,
    "send the client's address to passthrough tasks",
    OFF,
  ),
};

/** The settings that each set one field of a route. */
export const ROUTE_SETTINGS = {
  'skep.domain': option('domains', domains, 'domains that the proxy routes to the service', {
    valueKey: 'hosts',
    replacesTasks: true,
  }),
  'skep.domain.port': option('port', port, 'port that receives the requests; detected if absent'),
  'skep.domain.protocol': option('protocol', oneOf(ROUTE_PROTOCOLS), 'protocol of the tasks', {
    default: 'http',
  }),
  'skep.domain.certificate': option(
    'certificate',
    oneOf(ROUTE_CERTIFICATES),
    'issuer of the certificate; none serves only plain HTTP',
    { default: 'auto' },
  ),
  'skep.domain.redirect-from': option('redirectFrom', hosts, 'hosts that redirect to the first domain'),
  'skep.domain.allow-http': option('allowHttp', flag, 'serve plain HTTP instead of redirecting it', OFF),
  'skep.domain.strip-prefix': option('stripPrefix', flag, "remove the domain's path from requests", OFF),
  'skep.domain.sticky': option('sticky', flag, 'keep each browser on one task, with a session cookie', OFF),
  'skep.domain.allow': option(
    'allow',
    networks,
    'the only clients that may connect; others get status 403',
    RESTRICTION,
  ),
  'skep.domain.basic-auth': option(
    'basicAuth',
    secretName,
    'secret with the users and their passwords',
    RESTRICTION,
  ),
  'skep.domain.public': option(
    'isPublic',
    toggle,
    'accept that the route bypasses the access restrictions of another',
    OFF,
  ),
  'skep.domain.max-body': option(
    'maxBodyBytes',
    bodySize,
    'largest request body; a larger one gets 413',
    RESTRICTION,
  ),
  'skep.domain.timeout': option(
    'timeoutMs',
    duration('1ms', '24h'),
    'how long a task may take to respond, or pause in a response; the client then gets 504',
    { default: '5m' },
  ),
  'skep.domain.access-log': option('accessLog', flag, 'write an access log', OFF),
  ...MIDDLEWARE_SETTINGS,
};

export const HEADER_SETTINGS = {
  'skep.domain.request-header.NAME': {
    type: headerValue('request'),
    help: 'set a header in requests',
    isSensitive: true,
  },
  'skep.domain.response-header.NAME': { type: headerValue('response'), help: 'set a header in responses' },
} satisfies Record<string, Setting>;
