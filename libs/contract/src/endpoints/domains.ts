import { z } from 'zod';

import { ProxySettings, Route } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryList, changed, listShape, page } from '../schemas/query.ts';

/** One host name and path prefix that the proxy serves. */
export const DomainView = z.object({
  /** The host name with the path prefix, such as `example.com/api`. */
  domain: z.string(),
  host: z.string(),
  path: z.string(),
  /** The address to open. Absent for a wildcard. */
  url: z.string().optional(),
  /** Absent for the domain of the console. */
  service: z.object({ id: z.string(), name: z.string() }).optional(),
  /** Matches `RouteUsage.id`. */
  routeId: z.string(),
  /** The options of the route, without its list of domains and its pages. */
  route: z.object(
    Route.omit({ domains: true, redirectFrom: true, errorPage: true, maintenancePage: true }).shape,
  ),
  /** Set if the domain only redirects to this address. */
  redirectTo: z.string().optional(),
  /** The tasks that receive requests. For the console, the managers. */
  targets: z.int(),
  /** The certificate that is served or being obtained. Absent for plain HTTP and passthrough. */
  certificateId: z.string().optional(),
  /** What keeps the domain from working, with the remedy, in the language of `Accept-Language`. Empty if nothing is known. */
  problems: z.array(
    z.object({ code: z.string(), params: z.record(z.string(), z.string()).optional(), message: z.string() }),
  ),
});
export type DomainView = z.infer<typeof DomainView>;

export const ProxyNodeView = z.object({
  id: z.string(),
  name: z.string(),
  /**
   * `running`, `failed`, `unreachable`, `excluded` (it lacks the node label) or
   * `idle` (no domain exists).
   */
  state: z.string(),
  /** The reason and the remedy, unless the state is `running`, `excluded` or `idle`. */
  message: z.string().optional(),
});
export type ProxyNodeView = z.infer<typeof ProxyNodeView>;

export const ProxyView = z.object({ settings: z.object(ProxySettings.shape), nodes: z.array(ProxyNodeView) });
export type ProxyView = z.infer<typeof ProxyView>;

const rate = z.number().nonnegative();

/** The traffic of a route, summed over all proxy nodes, between their last two reports. */
export const RouteUsage = z.object({
  id: z.string(),
  /** The first domain of the route. */
  domain: z.string(),
  service: z.object({ id: z.string(), name: z.string() }).optional(),
  /** Absent until a node has reported twice. A passthrough route counts connections as requests. */
  usage: z
    .object({
      atMs: z.int(),
      intervalMs: z.int(),
      requestsPerSecond: rate,
      /** Responses with a 4xx status, and with a 5xx status. */
      clientErrorsPerSecond: rate,
      serverErrorsPerSecond: rate,
      /** The mean time to the response headers, over each node's last 1,024 requests. Absent without requests. */
      latencyMs: rate.optional(),
      /** Percentiles of the time from a request to its task's response headers. Absent without responses. */
      latencyP50Ms: rate.optional(),
      latencyP95Ms: rate.optional(),
      latencyP99Ms: rate.optional(),
    })
    .optional(),
});
export type RouteUsage = z.infer<typeof RouteUsage>;

/** Service IDs or names. */
const byService = { service: QueryList.optional() };

export const domainEndpoints = {
  listDomains: endpoint({
    method: 'GET',
    path: '/domains',
    tag: 'domains',
    summary: 'List the domains of all services, with their routes and problems',
    access: 'service.read',
    scope: 'project',
    isAtLeader: true,
    query: z.strictObject({ ...listShape, ...byService }),
    response: page(DomainView),
  }),
  listRouteUsage: endpoint({
    method: 'GET',
    path: '/usage/routes',
    tag: 'usage',
    summary: 'List the current request rate, error rate and latency of routes',
    access: 'service.read',
    scope: 'project',
    isAtLeader: true,
    query: z.strictObject({ ...listShape, ...byService }),
    response: page(RouteUsage),
  }),
  getProxy: endpoint({
    method: 'GET',
    path: '/proxy',
    tag: 'domains',
    summary: 'Get the settings of the ingress proxy, and its state on each node',
    access: 'cluster.read',
    scope: 'cluster',
    response: ProxyView,
  }),
  updateProxy: endpoint({
    method: 'PATCH',
    path: '/proxy',
    tag: 'domains',
    summary: 'Change settings of the ingress proxy. Null removes an optional setting',
    access: 'cluster.write',
    scope: 'cluster',
    body: z.strictObject({
      ...ProxySettings.partial().shape,
      nodeLabel: ProxySettings.shape.nodeLabel.nullable(),
      consoleDomain: ProxySettings.shape.consoleDomain.nullable(),
      defaultCertificate: ProxySettings.shape.defaultCertificate.nullable(),
      maxHeaderBytes: ProxySettings.shape.maxHeaderBytes.nullable(),
    }),
    response: changed(ProxyView),
    example: { consoleDomain: 'skep.example.com', nodeLabel: 'edge' },
  }),
};
