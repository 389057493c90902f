import { hash } from 'node:crypto';

import { defined } from '@skep/kernel';
import {
  CONSOLE_ROUTE_ID,
  consoleRouteOf,
  isProxyNode,
  proxySettingsOf,
  type Certificate,
  type Cluster,
  type Secret,
  type Service,
} from '@skep/model';
import { domainRanksOf, servedRoutesOf, usersOfSecret } from '@skep/orchestrator';
import { PROXY_ASSIGNMENT_ID, type WireFloatingIp, type WireProxy, type WireRoutes } from '@skep/wire';

import { holdTimeoutMsOf } from '@skep/model/sleep';
import { activeStageOf } from '@skep/model/staged-update';
import { updateStrategyOf } from '@skep/model/update-strategy';
import { consoleProxyKeyOf } from '../../ca/derived-keys.ts';
import type { AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';
import { routeAccessOf } from './isolation-assignments.ts';
import { ROUTED, basicAuthSecretIdsOf, guardedBy } from './wire-objects.ts';

/** The kinds that are the same for all nodes that run the proxy. */
export const ROUTING_KINDS = ['certificate', 'users', 'routes'] as const;
type RoutingKind = (typeof ROUTING_KINDS)[number];

/** Whether a node runs the proxy: the settings select it, and a domain exists. */
export function runsProxy(view: AssignmentView, nodeId: string): boolean {
  const settings = proxySettingsOf(view.tx.cluster());
  const node = view.tx.get('node', nodeId);
  const [routed] = view.servicesOn(ROUTED);
  return (
    (routed !== undefined || settings.consoleDomain !== undefined) &&
    node !== undefined &&
    isProxyNode(settings, node)
  );
}

/** Returns the IDs that a proxy node can have of a kind. */
export function routingIdsOf(view: AssignmentView, kind: RoutingKind): string[] {
  switch (kind) {
    case 'routes':
      return [CONSOLE_ROUTE_ID, ...view.servicesOn(ROUTED)];
    case 'users':
      return [...view.servicesOn(ROUTED)].flatMap((id) => basicAuthSecretIdsOf(view.tx.get('service', id)));
    case 'certificate':
      return view.tx.list('certificate').map(({ id }) => id);
  }
}

/** Returns an assignment of a node that runs the proxy. */
export function desiredRoutingObject(
  view: AssignmentView,
  kind: RoutingKind,
  id: string,
): DesiredObject | undefined {
  switch (kind) {
    case 'certificate':
      return memoize(converted, view.tx.get('certificate', id), desiredCertificate);
    case 'users': {
      const [serviceId] = view.servicesOn(guardedBy(id));
      return serviceId !== undefined
        ? memoize(converted, view.tx.get('secret', id), desiredUsers)
        : undefined;
    }
    case 'routes': {
      if (id === CONSOLE_ROUTE_ID) {
        const route = consoleRouteOf(proxySettingsOf(view.tx.cluster()));
        return route && desiredRoutes({ id, createdAtMs: 0, routes: [route] });
      }
      const service = view.tx.get('service', id);
      return memoize(converted, service, (each) => desiredServiceRoutes(view, each));
    }
  }
}

/** Returns the settings of a node that runs the proxy. */
export function desiredNodeProxy({ tx }: AssignmentView, nodeId: string): DesiredObject | undefined {
  const cluster = tx.cluster();
  if (cluster === undefined) {
    return undefined;
  }
  const isDraining = tx.get('node', nodeId)?.spec.availability === 'drain' || undefined;
  const floatingIp = floatingIpOf(cluster, nodeId);
  const convert = (): DesiredObject =>
    desiredProxy(defined<WireProxy>({ ...settingsOf(cluster), isDraining, floatingIp }));
  return floatingIp === undefined
    ? memoize(isDraining ? drainingProxies : converted, cluster, convert)
    : convert();
}

function floatingIpOf({ floatingIp }: Cluster, nodeId: string): WireFloatingIp | undefined {
  const member = floatingIp?.members.find((each) => each.nodeId === nodeId);
  if (floatingIp === undefined || member === undefined) {
    return undefined;
  }
  const { peerAddress: source, state: reportedState } = member;
  const peers = floatingIp.members.flatMap(({ peerAddress }) => peerAddress ?? []);
  const vrrp = source === undefined ? undefined : { source, peers };
  return defined({ address: floatingIp.address, vrrp, reportedState });
}

/** All proxy nodes get the same objects, so each is converted once and the sessions share its fingerprint. */
const converted = new WeakMap<object, DesiredObject | undefined>();
const drainingProxies = new WeakMap<object, DesiredObject | undefined>();

function memoize<S extends object, T>(
  cache: WeakMap<object, T>,
  source: S | undefined,
  convert: (source: S) => T,
): T | undefined {
  if (source !== undefined && !cache.has(source)) {
    cache.set(source, convert(source));
  }
  return source && cache.get(source);
}

function settingsOf(cluster: Cluster): WireProxy {
  const { nodeLabel: _label, consoleDomain, ...settings } = proxySettingsOf(cluster);
  return defined<WireProxy>({
    ...settings,
    acmeThumbprint: cluster.acmeThumbprint,
    consoleKey: consoleDomain === undefined ? undefined : consoleProxyKeyOf(cluster),
    retriesRequests: cluster.portReadiness || undefined,
  });
}

function desiredProxy(value: WireProxy): DesiredObject {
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

function desiredServiceRoutes({ tx }: AssignmentView, service: Service): DesiredObject | undefined {
  const { id, createdAtMs } = service;
  // Only deploys read the mark.
  const routes = servedRoutesOf(service).map(({ isPublic: _isPublic, ...route }) => route);
  return routes.length === 0
    ? undefined
    : desiredRoutes(
        defined({
          id,
          createdAtMs,
          routes,
          ranks: domainRanksOf(service),
          access: routeAccessOf(tx, service),
          holdTimeoutMs: holdTimeoutMsOf(service),
          trial: trialOf(service),
        }),
      );
}

function trialOf(service: Service): WireRoutes['trial'] {
  const strategy = updateStrategyOf(service.spec);
  const stage = activeStageOf(service);
  return (
    (strategy ?? stage) &&
    defined({ specVersion: stage?.specVersion, weight: stage?.weight ?? 0, testHost: strategy?.testDomain })
  );
}

function desiredUsers(secret: Secret): DesiredObject {
  const value = { digests: digestsOf(secret) };
  return { change: { op: 'put', kind: 'users', id: secret.id, value }, fingerprint: String(secret.version) };
}

/** A secret that cannot be read has no users, so its routes reject every request. */
function digestsOf(secret: Secret): string[] {
  const users = usersOfSecret(secret);
  return users.ok ? users.value.map((line) => hash('sha256', line)) : [];
}
