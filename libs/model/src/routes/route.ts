import { z } from 'zod';

import { ROUTE_CERTIFICATES, ROUTE_PROTOCOLS } from './route-basics.ts';

export { claimedDomainsOf } from './route-basics.ts';

/**
 * What the proxy speaks to the tasks. `h2c` is HTTP/2 without TLS, as gRPC servers expect. With `passthrough`, the proxy
 * forwards the TLS connection by its server name (SNI), and the task has the certificate.
 */
export const RouteProtocol = z.enum(ROUTE_PROTOCOLS);
export type RouteProtocol = z.infer<typeof RouteProtocol>;

/**
 * Who issues the certificates of a route, unless an uploaded one matches. `auto` is `internal` for private names and
 * `acme` for all others. `none` serves only plain HTTP.
 */
export const RouteCertificate = z.enum(ROUTE_CERTIFICATES);
export type RouteCertificate = z.infer<typeof RouteCertificate>;

/** The options of a route that need the gate `routeMiddleware`. One that is off is absent. Header names are in lower case. */
const RouteMiddleware = z
  .object({
    /** The value of `Strict-Transport-Security`. */
    hsts: z.string(),
    requestHeaders: z.record(z.string(), z.string()),
    responseHeaders: z.record(z.string(), z.string()),
    removeRequestHeaders: z.array(z.string()),
    removeResponseHeaders: z.array(z.string()),
    /** The origins whose scripts may call the route. The proxy responds to their preflight requests. */
    corsOrigins: z.array(z.string()),
    compress: z.boolean(),
    /** For each client, on each node. */
    rateLimit: z.object({ requests: z.int().positive(), periodMs: z.int().positive() }),
    maintenance: z.boolean(),
    /** Client networks that still reach the tasks during maintenance. */
    maintenanceAllow: z.array(z.string()),
    maintenancePage: z.string(),
    /** The HTML of the proxy's responses with status 502, 503 and 504. */
    errorPage: z.string(),
    /** A domain of the service that authenticates each request. */
    forwardAuth: z.string(),
    forwardAuthPath: z.string(),
    /** The identity headers, which only the authentication service can set. */
    forwardAuthHeaders: z.array(z.string()),
    /** Starts each passthrough connection with a PROXY header of version 2. */
    proxyProtocol: z.boolean(),
  })
  .partial();

export const MIDDLEWARE_FIELDS = RouteMiddleware.keyof().options;

/** Domains that lead to one port of a service. It is parsed from the service's labels; see `parseRoutes`. */
export const Route = z.strictObject({
  /** Empty for the route of the label `skep.domain`, and NAME for `skep.domain-NAME`. */
  name: z.string(),
  domains: z.array(z.strictObject({ host: z.string(), path: z.string(), spelling: z.string().optional() })),
  /** Host names that redirect to the first domain. */
  redirectFrom: z.array(z.string()),
  port: z.int().min(1).max(65_535),
  protocol: RouteProtocol,
  certificate: RouteCertificate,
  /** Serves plain HTTP too, instead of redirecting it to HTTPS. */
  allowHttp: z.boolean(),
  stripPrefix: z.boolean(),
  sticky: z.boolean(),
  /** Client networks in CIDR notation. If empty, all clients are allowed. */
  allow: z.array(z.string()),
  /** The secret of the service that holds `user:password` lines. */
  basicAuth: z.string().optional(),
  /** It is meant to be open, although it leads around the access restrictions of another route. */
  isPublic: z.literal(true).optional(),
  maxBodyBytes: z.int().positive().optional(),
  /** The longest time that a task may take to respond, or pause in its response. */
  timeoutMs: z.int().positive().optional(),
  accessLog: z.boolean(),
  ...RouteMiddleware.shape,
});
export type Route = z.infer<typeof Route>;

/** A route with the ID of its `basic-auth` secret, so that it is complete without its spec. */
export const ServedRoute = z.strictObject({ ...Route.shape, usersId: z.string().optional() });
export type ServedRoute = z.infer<typeof ServedRoute>;

/** The domains of a service that are moving or have moved. */
export const DomainHandover = z.strictObject({
  /** Domains that another service serves until this one is ready. */
  incoming: z.array(z.string()),
  /** Routes that the spec no longer has, and that the service serves until the next one is ready. */
  outgoing: z.array(ServedRoute),
  /** Domains that another service has taken over. They return if it gives them up. */
  ceded: z.array(z.string()),
});
export type DomainHandover = z.infer<typeof DomainHandover>;

/** Identifies a route in the cluster. */
export function routeIdOf(serviceId: string, routeName: string): string {
  return routeName === '' ? serviceId : `${serviceId}-${routeName}`;
}

/** Whether the proxy needs a certificate for the hosts of a route. */
export function terminatesTls({ protocol, certificate }: Route): boolean {
  return protocol !== 'passthrough' && certificate !== 'none';
}

export function hasMiddleware(route: Route): boolean {
  return MIDDLEWARE_FIELDS.some((key) => route[key] !== undefined);
}

/** Returns the identity headers of a service. All its routes remove them, because a task cannot distinguish the routes. */
export function identityHeadersOf(routes: readonly Route[]): string[] {
  return [...new Set(routes.flatMap(({ forwardAuthHeaders = [] }) => forwardAuthHeaders))];
}

/** Whether a proxy without the gate `routeMiddleware` must reject the requests of a route. `all` are its service's routes. */
export function requiresMiddleware(route: Route, all: readonly Route[]): boolean {
  const guard =
    route.forwardAuth ??
    route.maintenance ??
    route.requestHeaders ??
    route.removeRequestHeaders ??
    route.proxyProtocol;
  return guard !== undefined || (route.protocol !== 'passthrough' && identityHeadersOf(all).length > 0);
}
