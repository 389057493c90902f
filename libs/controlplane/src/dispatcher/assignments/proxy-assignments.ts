import { defined, sha256Hex } from '@skep/kernel';
import {
  CONSOLE_ROUTE_ID,
  consoleRouteOf,
  isProxyNode,
  proxySettingsOf,
  routesOf,
  sessionSupports,
  type Certificate,
  type Cluster,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { basicAuthUsersOf } from '@skep/orchestrator';
import { PROXY_ASSIGNMENT_ID, type WireProxy, type WireRoutes } from '@skep/wire';

import { consoleProxyKeyOf } from '../../ca/derived-keys.ts';
import type { AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';
import { ROUTED } from './wire-objects.ts';

export const PROXY_KINDS = ['proxy', 'certificate', 'routes'] as const;
export type ProxyKind = (typeof PROXY_KINDS)[number];

const digestOf = (text: string): string => sha256Hex(new TextEncoder().encode(text));

/** Whether a node runs the proxy: the settings select it, and a domain exists. */
export function runsProxy(view: AssignmentView, nodeId: string, sessionLevel: number): boolean {
  const settings = proxySettingsOf(view.cluster());
  const node = view.nodes.get(nodeId);
  const [routed] = view.servicesOn(ROUTED);
  return (
    (routed !== undefined || settings.consoleDomain !== undefined) &&
    sessionSupports(sessionLevel, 'ingressProxy') &&
    node !== undefined &&
    isProxyNode(settings, node)
  );
}

/** Returns the IDs that a proxy node can have of a kind. */
export function proxyIdsOf(view: AssignmentView, kind: ProxyKind): string[] {
  switch (kind) {
    case 'proxy':
      return [PROXY_ASSIGNMENT_ID];
    case 'routes':
      return [CONSOLE_ROUTE_ID, ...view.servicesOn(ROUTED)];
    case 'certificate':
      return [...view.certificates.all()].map(({ id }) => id);
  }
}

/** Returns an assignment of a node that runs the proxy. */
export function desiredProxyObject(
  view: AssignmentView,
  kind: ProxyKind,
  id: string,
): DesiredObject | undefined {
  const cluster = view.cluster();
  if (kind === 'certificate') {
    const certificate = view.certificates.get(id);
    return certificate && memoize(certificate, () => desiredCertificate(certificate));
  }
  if (kind === 'proxy') {
    return cluster && memoize(cluster, () => desiredProxy(cluster));
  }
  if (id === CONSOLE_ROUTE_ID) {
    const route = consoleRouteOf(proxySettingsOf(cluster));
    return route && desiredRoutes({ id, createdAtMs: 0, routes: [route] });
  }
  const service = view.services.get(id);
  return service === undefined || service.pendingDelete === true || routesOf(service.spec).length === 0
    ? undefined
    : memoize(service, () => desiredRoutes(toWireRoutes(view, service)));
}

/** All proxy nodes get the same objects, so each is converted once and the sessions share its fingerprint. */
const converted = new WeakMap<object, DesiredObject | undefined>();

function memoize(source: object, convert: () => DesiredObject | undefined): DesiredObject | undefined {
  if (!converted.has(source)) {
    converted.set(source, convert());
  }
  return converted.get(source);
}

function desiredProxy(cluster: Cluster): DesiredObject {
  const { httpPort, httpsPort, trustedProxies, consoleDomain } = proxySettingsOf(cluster);
  const value = defined<WireProxy>({
    httpPort,
    httpsPort,
    trustedProxies,
    acmeThumbprint: cluster.acmeThumbprint,
    consoleKey: consoleDomain === undefined ? undefined : consoleProxyKeyOf(cluster),
  });
  return {
    change: { op: 'put', kind: 'proxy', id: PROXY_ASSIGNMENT_ID, value },
    fingerprint: JSON.stringify(value),
  };
}

function desiredCertificate({ id, source, bundle }: Certificate): DesiredObject | undefined {
  if (bundle === undefined) {
    return undefined;
  }
  const { hosts, chainPem, keyPem, notAfterMs } = bundle;
  const value = { id, source, bundle: { hosts, chainPem, keyPem, notAfterMs } };
  return { change: { op: 'put', kind: 'certificate', id, value }, fingerprint: `${source}|${chainPem}` };
}

function desiredRoutes(value: WireRoutes): DesiredObject {
  return { change: { op: 'put', kind: 'routes', id: value.id, value }, fingerprint: JSON.stringify(value) };
}

function toWireRoutes(view: AssignmentView, { id, createdAtMs, spec }: Service): WireRoutes {
  return { id, createdAtMs, routes: routesWithUsers(view, spec) };
}

/** A route whose secret cannot be read has no users, so it rejects every request. */
function routesWithUsers(view: AssignmentView, spec: ServiceSpec): WireRoutes['routes'] {
  return routesOf(spec).map((route) => {
    const users = basicAuthUsersOf(spec, route, (id) => view.secrets.get(id));
    return users === undefined ? route : { ...route, userDigests: users.ok ? users.value.map(digestOf) : [] };
  });
}
