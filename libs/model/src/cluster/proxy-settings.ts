import { z } from 'zod';

import type { Domain } from '../base/domain-name.ts';
import type { Node } from '../nodes/node.ts';
import type { Route } from '../routes/route.ts';

const Port = z.int().min(1).max(65_535);
const Networks = z.array(z.string().max(64)).max(256);

/** The cluster's settings for the ingress proxy. */
export const ProxySettings = z.strictObject({
  httpPort: Port,
  httpsPort: Port,
  /** `KEY` or `KEY=VALUE`. If set, only nodes with this label run the proxy. */
  nodeLabel: z.string().min(1).max(1024).optional(),
  /** Networks of HTTP proxies in front of the nodes, whose `X-Forwarded-*` headers are trusted. */
  trustedProxies: Networks,
  /** Networks of TCP load balancers, whose connections start with a PROXY protocol header. */
  proxyProtocolFrom: Networks.optional(),
  /** The host name whose certificate a client gets if it sends no server name, or one without a certificate. */
  defaultCertificate: z.string().max(253).optional(),
  /** The largest size of the headers of a request or a response. */
  maxHeaderBytes: z.int().positive().optional(),
  /** Prefer HTTP/2 even where HAProxy would end a truncated response as if it were complete. */
  preferHttp2: z.boolean().optional(),
  /** The host name of the console and the API. */
  consoleDomain: z.string().max(253).optional(),
});
export type ProxySettings = z.infer<typeof ProxySettings>;

/** The settings that need the gates `loadBalancers` and `storedLoadBalancers`. Each is absent while it has its default. */
export const GATED_PROXY_SETTINGS = [
  'proxyProtocolFrom',
  'defaultCertificate',
  'maxHeaderBytes',
  'preferHttp2',
] as const;

export const DEFAULT_PROXY_SETTINGS: ProxySettings = { httpPort: 80, httpsPort: 443, trustedProxies: [] };

export function proxySettingsOf(
  cluster: { readonly proxy?: ProxySettings | undefined } | undefined,
): ProxySettings {
  return cluster?.proxy ?? DEFAULT_PROXY_SETTINGS;
}

/** Whether the settings select a node to run the proxy. */
export function isProxyNode({ nodeLabel }: ProxySettings, node: Pick<Node, 'spec'>): boolean {
  if (nodeLabel === undefined) {
    return true;
  }
  const labels = node.spec.labels ?? {};
  const equals = nodeLabel.indexOf('=');
  return equals === -1
    ? Object.hasOwn(labels, nodeLabel)
    : labels[nodeLabel.slice(0, equals)] === nodeLabel.slice(equals + 1);
}

/** Takes the place of a service ID for the route to the console. */
export const CONSOLE_ROUTE_ID = 'console';

/** Returns the route to the managers' console and API, if they have a domain. Each manager has its own port. */
export function consoleRouteOf({ consoleDomain }: ProxySettings): Route | undefined {
  return consoleDomain === undefined
    ? undefined
    : {
        name: '',
        domains: [{ host: consoleDomain, path: '' }],
        redirectFrom: [],
        port: 443,
        protocol: 'https',
        certificate: 'auto',
        allowHttp: false,
        stripPrefix: false,
        // A browser reads its own writes and loads one build, which two managers do not guarantee.
        sticky: true,
        allow: [],
        // Backups, volume moves and builds respond when they end.
        timeoutMs: 86_400_000,
        accessLog: false,
      };
}

/** Returns the address under which a route serves a domain. */
export function urlOf(domain: Domain, route: Route, { httpPort, httpsPort }: ProxySettings): string {
  const [scheme, port, standard] =
    route.certificate === 'none' ? ['http', httpPort, 80] : ['https', httpsPort, 443];
  return `${scheme}://${domain.host}${port === standard ? '' : `:${String(port)}`}${domain.spelling ?? domain.path}`;
}
