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

/** Domains that lead to one port of a service. It is parsed from the service's labels; see `parseRoutes`. */
export const Route = z.strictObject({
  /** Empty for the route of the label `skep.domain`, and NAME for `skep.domain-NAME`. */
  name: z.string(),
  domains: z.array(z.strictObject({ host: z.string(), path: z.string() })),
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
  maxBodyBytes: z.int().positive().optional(),
  /** The longest time that a task may take to respond, or pause in its response. */
  timeoutMs: z.int().positive().optional(),
  accessLog: z.boolean(),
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
