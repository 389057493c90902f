import { hash } from 'node:crypto';

import { assert, defined } from '@skep/kernel';
import {
  CONSOLE_ROUTE_ID,
  MIDDLEWARE_FIELDS,
  consoleRouteOf,
  isProxyNode,
  proxySettingsOf,
  requiresMiddleware,
  sessionSupports,
  type Certificate,
  type Cluster,
  type Secret,
  type ServedRoute,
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
import { isHiddenFrom, routeAccessOf } from './isolation-assignments.ts';
import { ROUTED, basicAuthSecretIdsOf, guardedBy } from './wire-objects.ts';

/** The kinds that are the same for all nodes that run the proxy. */
export const ROUTING_KINDS = ['certificate', 'users', 'routes'] as const;
type RoutingKind = (typeof ROUTING_KINDS)[number];

/** Whether a node runs the proxy: the settings select it, and a domain exists. */
export function runsProxy(view: AssignmentView, nodeId: string, sessionLevel: number): boolean {
  const settings = proxySettingsOf(view.tx.cluster());
  const node = view.tx.get('node', nodeId);
  const [routed] = view.servicesOn(ROUTED);
  return (
    (routed !== undefined || settings.consoleDomain !== undefined) &&
    sessionSupports(sessionLevel, 'ingressProxy') &&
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
  sessionLevel: number,
): DesiredObject | undefined {
  const hasUserLists = sessionSupports(sessionLevel, 'userLists');
  switch (kind) {
    case 'certificate':
      return memoize(converted, view.tx.get('certificate', id), desiredCertificate);
    case 'users': {
      const [serviceId] = view.servicesOn(guardedBy(id));
      return hasUserLists && serviceId !== undefined
        ? memoize(converted, view.tx.get('secret', id), desiredUsers)
        : undefined;
    }
    case 'routes': {
      if (id === CONSOLE_ROUTE_ID) {
        const route = consoleRouteOf(proxySettingsOf(view.tx.cluster()));
        return route && desiredRoutes({ id, createdAtMs: 0, routes: [route] });
      }
      const service = view.tx.get('service', id);
      if (service === undefined || isHiddenFrom(view.tx, service.spec.name, sessionLevel)) {
        return undefined;
      }
      const routes = memoize(converted, service, () => desiredServiceRoutes(view, service));
      return hasUserLists && sessionSupports(sessionLevel, 'routeMiddleware')
        ? routes
        : memoize(converted, routes, (shared) => toOlderRoutes(view, shared));
    }
  }
}

/** Returns the settings of a node that runs the proxy. */
export function desiredNodeProxy(
  { tx }: AssignmentView,
  nodeId: string,
  sessionLevel: number,
): DesiredObject | undefined {
  const cluster = tx.cluster();
  if (cluster === undefined || !sessionSupports(sessionLevel, 'loadBalancers')) {
    return memoize(olderProxies, cluster, (each) => desiredProxy(basicSettingsOf(each)));
  }
  const isDraining = tx.get('node', nodeId)?.spec.availability === 'drain' || undefined;
  const floatingIp = sessionSupports(sessionLevel, 'floatingIp') ? floatingIpOf(cluster, nodeId) : undefined;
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
const olderProxies = new WeakMap<object, DesiredObject>();
const drainingProxies = new WeakMap<object, DesiredObject | undefined>();
const digests = new WeakMap<object, string[]>();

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

/** Returns the settings that every agent with a proxy can parse. */
function basicSettingsOf(cluster: Cluster): WireProxy {
  const { httpPort, httpsPort, trustedProxies, consoleDomain } = proxySettingsOf(cluster);
  return defined<WireProxy>({
    httpPort,
    httpsPort,
    trustedProxies,
    acmeThumbprint: cluster.acmeThumbprint,
    consoleKey: consoleDomain === undefined ? undefined : consoleProxyKeyOf(cluster),
  });
}

function settingsOf(cluster: Cluster): WireProxy {
  const { nodeLabel: _label, consoleDomain: _domain, ...settings } = proxySettingsOf(cluster);
  return defined<WireProxy>({
    ...settings,
    ...basicSettingsOf(cluster),
    retriesRequests: cluster.portReadiness === true || undefined,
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
function digestsOf(secret: Secret | undefined): string[] {
  const users = secret && usersOfSecret(secret);
  const lines = users?.ok === true ? users.value : undefined;
  return memoize(digests, lines, (all) => all.map((line) => hash('sha256', line))) ?? [];
}

/** Converts routes for an older agent. The fingerprint stays valid, because the data of a secret never changes. */
function toOlderRoutes(view: AssignmentView, { change, fingerprint }: DesiredObject): DesiredObject {
  assert(change.kind === 'routes', 'only routes have users');
  const routes = change.value.routes
    .map((route) => withoutMiddleware(route, change.value.routes))
    .map(({ usersId, ...route }) =>
      usersId === undefined ? route : { ...route, userDigests: digestsOf(view.tx.get('secret', usersId)) },
    );
  return {
    change: {
      ...change,
      value: { id: change.value.id, createdAtMs: change.value.createdAtMs, routes },
    },
    fingerprint,
  };
}

/** An allow list without a valid network, which rejects every client. */
const NO_CLIENTS = ['none'];

/** Closes a route that is unsafe without its middleware. If it were left out, a route with a shorter path would get its requests. */
function withoutMiddleware(route: ServedRoute, all: readonly ServedRoute[]): ServedRoute {
  return defined<ServedRoute>({
    ...route,
    ...Object.fromEntries(MIDDLEWARE_FIELDS.map((key) => [key, undefined])),
    domains: route.domains.map(({ host, path }) => ({ host, path })),
    allow: requiresMiddleware(route, all) ? NO_CLIENTS : route.allow,
  });
}
