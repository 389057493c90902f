import { SwarmError, isDeepEqual } from '@skep/kernel';
import {
  STACK_LABEL,
  claimedDomainsOf,
  domainClaimsOf,
  identityHeadersOf,
  isPredefinedNetwork,
  proxySettingsOf,
  type DomainClaim,
  type ProxySettings,
  type Route,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { hasAccessList, parseRoutes, routeLabelOf, routesOf } from '@skep/model/route-labels';
import type { ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { specsHoldingPorts } from '../../core/revisions/revisions.ts';
import { assertOwnHosts, isSameProject } from '../references/project-references.ts';
import { assertAccessEntries, countAccessEntries } from './access-entries.ts';
import { basicAuthUsersOf } from './basic-auth-users.ts';
import { bypassesOf } from './bypasses.ts';
import { TAKEOVER_LABEL, mayTakeFrom, servicesSharing } from './domain-handover.ts';
import { listedRouteOwnersOf, routeOwnersOf, type StoredRouteOwner } from './route-owners.ts';
import { filterDomains } from './served-routes.ts';

/** With one certificate each, this many still fit into one assignments frame. */
const DOMAINS_MAX = 2000;
/** Each route change sends all different pages to HAProxy again. */
const PAGES_MAX = 200;
const IDENTITY_HEADERS_MAX = 32;
const BYPASSES_SHOWN = 10;

/** Validates the route labels of a spec whose secrets are resolved, and that it leaves the proxy's ports free. */
export function assertRoutes(tx: ReadTx, spec: ServiceSpec, ownId: string | undefined): void {
  const routes = routesOf(spec);
  if (routes.length > 0) {
    assertMiddleware(tx, spec);
    assertReachable(spec);
    routes.forEach((route) => assertBasicAuth(tx, spec, route));
  }
  assertProxyPortsFree(tx, spec, ownId);
}

/** Validates the syntax of the route labels. @throws SwarmError `invalid_argument` */
export function assertRouteLabels(spec: ServiceSpec): void {
  const parsed = parseRoutes(spec);
  if (!parsed.ok) {
    throw invalidLabel(parsed.label, parsed.problem);
  }
}

function invalidLabel(label: string, problem: string): SwarmError {
  return invalidField(`labels.${label}`, `label ${label}: ${problem}`);
}

function assertMiddleware(tx: ReadTx, spec: ServiceSpec): void {
  if (identityHeadersOf(routesOf(spec)).length > IDENTITY_HEADERS_MAX) {
    throw invalidField(
      'labels',
      `the routes of a service can list ${String(IDENTITY_HEADERS_MAX)} different forward-auth-headers; remove some`,
    );
  }
}

function assertReachable({ task }: ServiceSpec): void {
  const local = task.networks?.find(({ target }) => isPredefinedNetwork(target) && target !== 'bridge');
  if (local !== undefined) {
    throw invalidField(
      'labels',
      `the proxy cannot reach tasks on the network ${local.target}; remove that network or the domain`,
    );
  }
}

function assertBasicAuth(tx: ReadTx, spec: ServiceSpec, route: Route): void {
  const users = basicAuthUsersOf(spec, route, (id) => tx.get('secret', id));
  if (users?.ok === false) {
    throw invalidLabel(routeLabelOf(route.name, 'basic-auth'), users.error.message);
  }
}

/** Returns a port that the service publishes and the proxy needs. A host-mode port is free if only some nodes are proxies. */
export function proxyPortPublishedBy(spec: ServiceSpec, settings: ProxySettings): number | undefined {
  return spec.endpoint?.ports?.find(
    ({ protocol, publishMode, publishedPort }) =>
      protocol === 'tcp' &&
      (publishedPort === settings.httpPort || publishedPort === settings.httpsPort) &&
      (publishMode === 'ingress' || settings.nodeLabel === undefined),
  )?.publishedPort;
}

/** Builds the error for a service that publishes a port of the proxy. */
export function proxyPortConflict(path: string, serviceName: string, port: number): SwarmError {
  return invalidField(
    path,
    `service ${serviceName} publishes port ${String(port)}, which the proxy needs for domains; publish another port, ` +
      'or move the proxy with "swarm proxy update --http-port PORT --https-port PORT"',
    'in_use',
  );
}

function assertProxyPortsFree(tx: ReadTx, spec: ServiceSpec, ownId: string | undefined): void {
  const settings = proxySettingsOf(tx.cluster());
  const ownPort = proxyPortPublishedBy(spec, settings);
  const hasRoutes = routesOf(spec).length > 0;
  if (ownPort !== undefined && (hasRoutes || listedRouteOwnersOf(tx).some(({ id }) => id !== ownId))) {
    throw proxyPortConflict('endpoint.ports', spec.name, ownPort);
  }
  const others = hasRoutes ? servicesOnProxyPorts(tx, settings).filter(({ id }) => id !== ownId) : [];
  // A proxy that already runs takes nothing from a last good revision.
  const held = others.flatMap((other) =>
    listedRouteOwnersOf(tx).length > 0 ? [other.spec] : specsHoldingPorts(other),
  );
  for (const other of held) {
    const port = proxyPortPublishedBy(other, settings);
    if (port !== undefined) {
      throw proxyPortConflict(
        'labels',
        isSameProject(tx, other.name, spec.name) ? other.name : 'of another project',
        port,
      );
    }
  }
}

function servicesOnProxyPorts(tx: ReadTx, { httpPort, httpsPort }: ProxySettings): Service[] {
  return [httpPort, httpsPort].flatMap((port) => {
    const holder = tx.get('service', tx.ownerOfIngressPort('tcp', port)?.id ?? '');
    return [...(holder === undefined ? [] : [holder]), ...tx.servicesByHostPort('tcp', port)];
  });
}

export interface DomainCheck {
  readonly ownId?: string | undefined;
  /** Skips the limit and the services of the same stack, between which a deploy may move a domain. It checks both at its end. */
  readonly isStackDeploy?: boolean | undefined;
}

/** Returns the owners with the domains that they list, except those that another has taken over. */
function holdersOf(owners: readonly StoredRouteOwner[]): StoredRouteOwner[] {
  const shadowed = domainClaimsOf(owners).filter(({ shadowedBy }) => shadowedBy !== undefined);
  return owners.map((owner) => {
    const { service } = owner;
    const isHeld = (domain: string): boolean =>
      service?.handover?.ceded.includes(domain) !== true ||
      !shadowed.some((claim) => claim.owner === owner && formatDomain(claim) === domain);
    return service === undefined
      ? owner
      : { ...owner, ranks: undefined, routes: filterDomains(routesOf(service.spec), isHeld) };
  });
}

/** Rejects a spec with a domain that another service or the console has, or that exceeds the cluster's limit. */
export function assertDomainsFree(
  tx: ReadTx,
  spec: ServiceSpec,
  { ownId, isStackDeploy }: DomainCheck,
): void {
  const routes = routesOf(spec);
  if (routes.length === 0) {
    return;
  }
  assertOwnHosts(tx, spec, tx.get('service', ownId ?? '')?.spec);
  const isSibling = ({ service }: StoredRouteOwner): boolean =>
    isStackDeploy === true && service !== undefined && stackOf(service.spec) === stackOf(spec);
  const sharing = routeOwnersOf(tx, servicesSharing(tx, routes, ownId));
  const rivals = holdersOf(sharing).filter((owner) => !isSibling(owner) && !mayTakeFrom(spec, owner.service));
  // Only new domains are checked, so that a conflict from a race does not block other updates.
  const current = tx.get('service', ownId ?? '');
  const held = domainsOf(current === undefined ? [] : routesOf(current.spec));
  const own: StoredRouteOwner = { id: '', createdAtMs: Number.MAX_SAFE_INTEGER, routes };
  const conflict = domainClaimsOf([...rivals, own]).find(
    (claim) => claim.owner === own && claim.shadowedBy !== undefined && !held.has(keyOf(claim)),
  );
  if (conflict !== undefined) {
    throw domainConflict(conflict);
  }
  if (isStackDeploy !== true && !isDeepEqual(routes, current && routesOf(current.spec))) {
    assertClusterLimits([...listedRouteOwnersOf(tx).filter(({ id }) => id !== ownId), own]);
  }
}

/** Rejects a spec, whose secrets are resolved, that exceeds the cluster's limit of users and allowed networks. */
export function assertAccessLists(
  tx: ReadTx,
  spec: ServiceSpec,
  { ownId, isStackDeploy }: DomainCheck,
): void {
  const current = tx.get('service', ownId ?? '')?.spec;
  const listsOf = (each: ServiceSpec): unknown => [routesOf(each), each.task.container.secrets];
  if (
    isStackDeploy !== true &&
    !isDeepEqual(listsOf(spec), current && listsOf(current)) &&
    routesOf(spec).some(hasAccessList)
  ) {
    assertAccessEntries(countAccessEntries(tx), countAccessEntries(tx, { id: ownId, spec }));
  }
}

/** Rejects a stack in which two services have the same domain. A service that is `leaving` hands its domains over. */
export function assertStackDomains(tx: ReadTx, stack: string, leaving: readonly Service[]): void {
  const leavingIds = new Set(leaving.map(({ id }) => id));
  const owners = listedRouteOwnersOf(tx, tx.find('service', 'stack', stack)).filter(
    ({ service }) => service !== undefined && !leavingIds.has(service.id),
  );
  const conflict = domainClaimsOf(holdersOf(owners)).find(({ owner: { service }, shadowedBy }) => {
    const other = shadowedBy?.owner.service;
    return other !== undefined && !mayTakeFrom(service?.spec, other) && !mayTakeFrom(other.spec, service);
  });
  if (conflict !== undefined) {
    throw domainConflict(conflict, `service ${conflict.owner.service?.spec.name ?? ''}: `);
  }
  if (owners.length > 0) {
    assertClusterLimits(listedRouteOwnersOf(tx));
  }
}

/** Rejects the deploy of a service with a way around an access restriction. `leaving` names the services that it removes. */
export function assertNoBypass(tx: ReadTx, spec: ServiceSpec, leaving?: ReadonlySet<string>): void {
  const fields = bypassesOf(tx, spec, leaving)
    .slice(0, BYPASSES_SHOWN)
    .map(({ path, message }) => ({ path, code: 'route_bypass', message }));
  if (fields.length > 0) {
    throw new SwarmError('invalid_argument', fields.map(({ message }) => message).join('\n'), { fields });
  }
}

function assertClusterLimits(owners: readonly StoredRouteOwner[]): void {
  const routes = owners.flatMap((owner) => owner.routes);
  const domainCount = routes.reduce(
    (sum, { domains, redirectFrom }) => sum + domains.length + redirectFrom.length,
    0,
  );
  const pages = new Set<string | undefined>();
  routes.forEach(({ errorPage, maintenancePage }) => pages.add(errorPage).add(maintenancePage));
  pages.delete(undefined);
  for (const [count, max, what, remedy] of [
    [domainCount, DOMAINS_MAX, 'domains', 'use a wildcard such as *.example.com'],
    [pages.size, PAGES_MAX, 'different error and maintenance pages', 'use one page for several routes'],
  ] as const) {
    if (count > max) {
      throw new SwarmError(
        'resource_exhausted',
        `the cluster would have ${String(count)} ${what}, and the limit is ${String(max)}; ${remedy}`,
      );
    }
  }
}

const stackOf = ({ labels }: ServiceSpec): string | undefined => labels?.[STACK_LABEL];

const keyOf = ({
  route,
  ...domain
}: Pick<DomainClaim<StoredRouteOwner>, 'host' | 'path' | 'route'>): string =>
  `${formatDomain(domain)} ${String(route.protocol === 'passthrough')}`;

function domainsOf(routes: readonly Route[]): Set<string> {
  return new Set(
    routes.flatMap((route) => claimedDomainsOf(route).map((domain) => keyOf({ ...domain, route }))),
  );
}

function describeConflict(claim: DomainClaim<StoredRouteOwner>): string {
  const other = claim.shadowedBy ?? claim;
  const { service, id } = other.owner;
  const holder =
    service !== undefined ? `service ${service.spec.name}` : id === '' ? 'this service' : 'the console';
  const remedy =
    service === undefined
      ? 'remove it there'
      : `move it with the label ${TAKEOVER_LABEL}=${service.spec.name}`;
  return formatDomain(other) === formatDomain(claim)
    ? `${formatDomain(claim)} is already a domain of ${holder}; ${remedy}, or use another host name or path`
    : `${formatDomain(claim)} conflicts with ${formatDomain(other)} of ${holder}, because passthrough routes and the console need an entire host; use another host name`;
}

function domainConflict(claim: DomainClaim<StoredRouteOwner>, prefix = ''): SwarmError {
  const label = routeLabelOf(claim.route.name);
  return invalidField(`labels.${label}`, `${prefix}label ${label}: ${describeConflict(claim)}`, 'in_use');
}
