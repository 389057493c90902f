import { defined, isDeepEqual } from '@skep/kernel';
import {
  STACK_LABEL,
  claimedDomainsOf,
  domainClaimsOf,
  isServingTask,
  liveSpecs,
  type DomainHandover,
  type Route,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { isReadyTask } from '@skep/model/readiness-check';
import { routesOf } from '@skep/model/route-labels';
import { settingValue } from '@skep/model/settings';
import type { ReadTx, WriteTx } from '@skep/store';

import { isTaskCurrent } from '../../core/tasks/spec-change.ts';
import { routeOwnersOf, type StoredRouteOwner } from './route-owners.ts';
import { domainNamesOf, filterDomains, servedRoutesOf } from './served-routes.ts';
import { routeTargetOf, trafficSpecOf } from './task-targets.ts';

/** The service label that names the stacks or services from which a service may take its domains. */
export const TAKEOVER_LABEL = 'skep.takeover';

const NONE: DomainHandover = { incoming: [], outgoing: [], ceded: [] };

const orAbsent = (handover: DomainHandover): DomainHandover | undefined =>
  isDeepEqual(handover, NONE) ? undefined : handover;

export function mayTakeFrom(spec: ServiceSpec | undefined, holder: Service | undefined): boolean {
  const names = settingValue(spec?.labels, TAKEOVER_LABEL) ?? [];
  const held = [holder?.spec.name, holder?.spec.labels?.[STACK_LABEL]];
  // The services of a host are in one project, so a short name is not ambiguous.
  return names.some((name) => held.some((each) => each === name || each?.endsWith(`--${name}`) === true));
}

/** Returns the other services that have a host of `routes`. */
export function servicesSharing(tx: ReadTx, routes: readonly Route[], ownId: string | undefined): Service[] {
  const sharing = routes.flatMap(claimedDomainsOf).flatMap(({ host }) => tx.servicesByDomain(host));
  return [...new Set(sharing)].filter(({ id }) => id !== ownId);
}

/** Returns the domains of `spec` that it starts to take from another service. */
function claimedFromOthers(tx: ReadTx, spec: ServiceSpec, before: Service | undefined): string[] {
  const routes = routesOf(spec);
  const listed = new Set(domainNamesOf(routesOf(before?.spec ?? {})));
  const ceded = new Set(before?.handover?.ceded);
  const ranks = Object.fromEntries(domainNamesOf(routes).map((domain) => [domain, Number.MAX_SAFE_INTEGER]));
  const own: StoredRouteOwner = { id: '', createdAtMs: 0, routes, ranks };
  return domainClaimsOf([own, ...routeOwnersOf(tx, servicesSharing(tx, routes, before?.id))]).flatMap(
    (claim) => {
      const holder = claim.owner === own ? claim.shadowedBy?.owner.service : undefined;
      const domain = formatDomain(claim);
      // A label that is left over from an earlier move must not take the domain back.
      const isTakenBack =
        ceded.has(domain) && mayTakeFrom(spec, holder) && !mayTakeFrom(before?.spec, holder);
      const isAwaitedByHolder = holder?.handover?.incoming.includes(domain) === true;
      return holder !== undefined && !isAwaitedByHolder && (!listed.has(domain) || isTakenBack)
        ? [domain]
        : [];
    },
  );
}

/** Returns the served routes with the ports that a running task uses, which the next spec cannot resolve. */
function resolvedRoutesOf(
  tx: ReadTx,
  service: Service,
  isKept: (domain: string) => boolean,
): DomainHandover['outgoing'] {
  return filterDomains(servedRoutesOf(service), isKept).flatMap((route) => {
    const task = tx.tasksByService(service.id).find(isServingTask);
    return task === undefined
      ? []
      : [{ ...route, port: routeTargetOf(route, trafficSpecOf(service, task), task).port }];
  });
}

/**
 * Returns the handover of a service that gets a validated spec. Every removed domain becomes outgoing, because the same
 * transaction may give it to another service. {@link settleHandover} drops those for which no service waits.
 */
export function nextHandover(
  tx: ReadTx,
  spec: ServiceSpec,
  before: Service | undefined,
  isRollback: boolean,
): DomainHandover | undefined {
  const { incoming, ceded } = before?.handover ?? NONE;
  const listed = new Set(domainNamesOf(routesOf(spec)));
  // A rollback or a later scale does not cancel the move, because the other service would stop serving the domain.
  const cancelled = isRollback
    ? []
    : domainNamesOf(routesOf(before?.spec ?? {})).filter((domain) => !listed.has(domain));
  const foreign = new Set([...incoming, ...ceded]);
  return orAbsent({
    incoming: [
      ...new Set([
        ...incoming.filter((domain) => !cancelled.includes(domain)),
        ...claimedFromOthers(tx, spec, before),
      ]),
    ],
    outgoing:
      before === undefined
        ? []
        : resolvedRoutesOf(tx, before, (domain) => !listed.has(domain) && !foreign.has(domain)),
    ceded,
  });
}

/** Whether a service's spec has proved itself, and a task accepts the requests of each of `routes`. */
function isReady(tx: ReadTx, service: Service, routes: readonly Route[]): boolean {
  const accepts = (task: Task): boolean =>
    isReadyTask(task) &&
    isTaskCurrent(service, task) &&
    routes.every((route) => !routeTargetOf(route, service.spec, task).isFallback);
  return service.lastGood === undefined && tx.tasksByService(service.id).some(accepts);
}

/** Takes over the incoming domains if the service is ready, and returns them. */
function takeOver(tx: WriteTx, service: Service, incoming: ReadonlySet<string>): ReadonlySet<string> {
  const routes = routesOf(service.spec).filter((route) =>
    domainNamesOf([route]).some((domain) => incoming.has(domain)),
  );
  if (routes.length === 0 || !isReady(tx, service, routes)) {
    return new Set();
  }
  const own: StoredRouteOwner = { id: service.id, createdAtMs: -1, routes };
  for (const other of servicesSharing(tx, routes, service.id)) {
    const lost = domainClaimsOf([own, ...routeOwnersOf(tx, [other])])
      .filter(({ shadowedBy }) => shadowedBy?.owner === own && incoming.has(formatDomain(shadowedBy)))
      .map(formatDomain);
    const { handover = NONE } = other;
    if (lost.length > 0) {
      // A third service that waits too has no permission to take the domain from this one.
      const waiting = handover.incoming.filter((domain) => !lost.includes(domain));
      const ceded = [...new Set([...handover.ceded, ...lost])];
      write(tx, other, { ...handover, incoming: waiting, ceded });
    }
  }
  return new Set(domainNamesOf(routes).filter((domain) => incoming.has(domain)));
}

function write(tx: WriteTx, service: Service, next: DomainHandover): Service {
  const handover = orAbsent(next);
  return isDeepEqual(handover, service.handover)
    ? service
    : tx.update('service', defined<Service>({ ...service, handover }));
}

function isOutgoing(tx: ReadTx, domain: string): boolean {
  const [host = ''] = domain.split('/');
  return tx
    .servicesByDomain(host)
    .some(({ handover = NONE }) => domainNamesOf(handover.outgoing).includes(domain));
}

/** Completes the moves whose receiver is ready, and returns the service. */
export function settleHandover(tx: WriteTx, service: Service): Service {
  if (service.handover === undefined) {
    return service;
  }
  const { incoming, outgoing, ceded } = service.handover;
  const taken = takeOver(tx, service, new Set(incoming));
  // A receiver that was rolled back still waits, although it no longer lists the domain.
  const receivers = outgoing.length === 0 ? [] : tx.find('service', 'hasHandover');
  const awaited = new Set(receivers.flatMap(({ handover }) => handover?.incoming ?? []));
  const live = new Set(domainNamesOf(liveSpecs(service).flatMap(routesOf)));
  return write(tx, service, {
    incoming: incoming.filter((domain) => !taken.has(domain) && (live.has(domain) || isOutgoing(tx, domain))),
    outgoing: filterDomains(outgoing, (domain) => awaited.has(domain)),
    ceded: ceded.filter((domain) => live.has(domain) && !taken.has(domain)),
  });
}

/** A move depends on the other service and on listening ports, whose changes cause no pass of this one. */
const POLL_INTERVAL_MS = 1000;

/** Returns when {@link settleHandover} must run again. */
export function handoverWakeAtMs({ handover = NONE }: Service, nowMs: number): number | undefined {
  return handover.incoming.length + handover.outgoing.length > 0 ? nowMs + POLL_INTERVAL_MS : undefined;
}
