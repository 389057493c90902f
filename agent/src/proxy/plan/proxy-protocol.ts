import type { WireProxy } from '@skep/wire';

import { sourceAcl } from './client-address.ts';
import { section } from './config-section.ts';
import { HEALTH_RULES } from './health-check.ts';
import { HAS_TAGGED_SOURCE } from './project-access.ts';

/** The first five bytes of versions 1 and 2 of the PROXY header. */
const SIGNATURES = '50524f5859 0d0a0d0a00';

/** A container is never a load balancer, even if its tagged address is in a load balancer network. */
const isBalancer = (hasProjects: boolean): string =>
  hasProjects ? `balancer !${HAS_TAGGED_SOURCE}` : 'balancer';

/** Returns the rules of a frontend that requires the PROXY header only from the load balancers. */
export function expectProxyRules({ proxyProtocolFrom }: WireProxy, hasProjects: boolean): string[] {
  const acl = sourceAcl('balancer', proxyProtocolFrom);
  return acl.length === 0
    ? []
    : [...acl, `tcp-request connection expect-proxy layer4 if ${isBalancer(hasProjects)}`];
}

/**
 * Returns the sections for the HTTP port, which also answers health checks that lack the PROXY header. HAProxy cannot
 * make the header optional, so connections take a second hop through `socket`. Nothing else is served without the
 * header: a load balancer that does not send it would let its clients send their own.
 */
export function plainPortSections(
  { proxyProtocolFrom }: WireProxy,
  binds: readonly string[],
  socket: string,
  hasProjects: boolean,
): string[] {
  const relay = (name: string, options: string): string =>
    section(`backend ${name}`, ['mode tcp', 'timeout tunnel 24h', `server web unix@${socket}${options}`]);
  return [
    section('frontend plain', [
      'mode tcp',
      ...binds,
      ...sourceAcl('balancer', proxyProtocolFrom),
      'tcp-request inspect-delay 15s',
      `tcp-request content reject if ${isBalancer(hasProjects)} !{ req.len ge 5 }`,
      `use_backend direct unless ${isBalancer(hasProjects)}`,
      `use_backend with_header if { req.payload(0,5) -m bin ${SIGNATURES} }`,
      'default_backend without_header',
    ]),
    relay('direct', ' send-proxy-v2'),
    relay('with_header', ''),
    section('backend without_header', [
      ...HEALTH_RULES,
      String.raw`http-request return status 400 content-type text/plain string "this address must send the PROXY protocol\n"`,
    ]),
  ];
}
