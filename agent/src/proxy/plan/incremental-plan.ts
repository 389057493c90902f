import { isDeepEqual, setOrDelete } from '@skep/kernel';
import { CONSOLE_ROUTE_ID, domainClaimsOf } from '@skep/model';
import type { WireCertificate, WireRoutes } from '@skep/wire';

import { AccessLists } from './access-lists.ts';
import { DEFAULT_FILTER } from './certificate-list.ts';
import type { Listeners, ProxyAssignment, ProxyChange } from './proxy-input.ts';
import { planProxy, type PlannedProxy, type ProxyPlan } from './proxy-plan.ts';
import { ServerFinder, type Backend } from './servers.ts';

/** The arguments of `updateLive` for one change. They have only the servers and certificates that it concerns. */
export interface PlanStep {
  readonly before: ProxyPlan;
  readonly after: PlannedProxy;
}

const lineCountOf = (lists: AccessLists): number => [...lists.lines()].length;

/** Includes the hosts of authentication services, because their routes decide who may use them. */
const hostsOf = (owner: WireRoutes): string[] => [
  ...domainClaimsOf([owner]).map(({ host }) => host),
  ...owner.routes.flatMap(({ forwardAuth }) => forwardAuth?.split('/', 1) ?? []),
];

/** Whether the routes of a service have no effect outside its own backends, map lines and certificates. */
const isSelfContained = ({ id, routes, trial, holdTimeoutMs }: WireRoutes): boolean =>
  id !== CONSOLE_ROUTE_ID &&
  (trial ?? holdTimeoutMs) === undefined &&
  routes.every(({ protocol, forwardAuth }) => protocol !== 'passthrough' && forwardAuth === undefined);

/** Objects by ID and by host. All wildcards count as one host. */
class HostIndex<T extends { readonly id: string }> {
  readonly byId = new Map<string, T>();
  readonly #byHost = new Map<string, readonly T[]>();
  readonly #hostsOf: (object: T) => readonly string[];

  constructor(objects: readonly T[], hosts: (object: T) => readonly string[]) {
    this.#hostsOf = (object) => hosts(object).map((host) => (host.startsWith('*') ? '*' : host));
    objects.forEach((object) => this.set(object.id, object));
  }

  /** Returns the hosts that the object has now, and those that `next` would give it. */
  hostsOf(id: string, next: T | undefined): string[] {
    return [this.byId.get(id), next].flatMap((object) => (object === undefined ? [] : this.#hostsOf(object)));
  }

  on(hosts: readonly string[]): T[] {
    return [...new Set(hosts.flatMap((host) => this.#byHost.get(host) ?? []))];
  }

  set(id: string, object: T | undefined): void {
    const hosts = object === undefined ? [] : this.#hostsOf(object);
    for (const host of new Set(this.hostsOf(id, object))) {
      const others = this.on([host]).filter((each) => each.id !== id);
      const all = object !== undefined && hosts.includes(host) ? [...others, object] : others;
      setOrDelete(this.#byHost, host, all.length === 0 ? undefined : all);
    }
    setOrDelete(this.byId, id, object);
  }
}

/**
 * Advances a complete plan by planning only the services that a change concerns. It updates the records of the plan in
 * place. After a change that it cannot plan, it is unusable, and the caller plans everything again.
 */
export class IncrementalPlan {
  readonly #listeners: Listeners;
  readonly #backends: Map<string, readonly Backend[]>;
  readonly #owners: HostIndex<WireRoutes>;
  readonly #certificates: HostIndex<WireCertificate>;
  /** It adds a line to the map for every other host. */
  readonly #hasPassthrough: boolean;
  #context: ProxyAssignment;
  #finder: ServerFinder;
  #planned: PlannedProxy;

  constructor(assignment: ProxyAssignment, listeners: Listeners, planned: PlannedProxy) {
    const { owners, certificates } = assignment;
    this.#listeners = listeners;
    this.#backends = Map.groupBy(planned.backends, ({ route }) => route.owner.id);
    this.#owners = new HostIndex(owners, hostsOf);
    this.#certificates = new HostIndex(certificates, ({ bundle }) => bundle.hosts);
    this.#hasPassthrough = owners.some(({ routes }) =>
      routes.some(({ protocol }) => protocol === 'passthrough'),
    );
    this.#context = { ...assignment, owners: [], certificates: [], endpoints: [] };
    this.#finder = new ServerFinder(assignment);
    this.#planned = planned;
  }

  get planned(): PlannedProxy {
    return this.#planned;
  }

  /** Returns undefined if the change concerns more than its own services. */
  advance(change: ProxyChange): PlanStep | undefined {
    const { tasks, routes, certificates, peers } = change;
    const backendsOfTasks = (): Backend[] => [...tasks.keys()].flatMap((id) => this.#backends.get(id) ?? []);
    const former = backendsOfTasks();
    // While requests are split, the map depends on which revision has tasks.
    const isSplit = former.some(({ route }) => (route.owner.trial?.weight ?? 0) > 0);
    if (isSplit || (peers !== undefined && this.#owners.byId.has(CONSOLE_ROUTE_ID))) {
      return undefined;
    }
    if (peers !== undefined) {
      this.#context = { ...this.#context, peers };
      this.#finder = new ServerFinder(this.#context);
    }
    const { plan } = this.#planned;
    const step =
      routes.size + certificates.size > 0
        ? this.#advanceRoutes(change)
        : {
            before: { ...plan, certificates: {} },
            after: { ...this.#planned, plan: { ...plan, certificates: {} }, bundles: new Map() },
          };
    if (step === undefined) {
      return undefined;
    }
    const had = Object.fromEntries(former.map(({ name }) => [name, plan.servers[name] ?? {}]));
    const servers = this.#finder.serversByBackend(backendsOfTasks(), tasks);
    replaceEntries(plan.servers, had, servers);
    const lostAddresses = this.#finder.lostAddressesOf([...tasks.values()].flat());
    return {
      before: { ...step.before, servers: had },
      after: { ...step.after, plan: { ...step.after.plan, servers }, lostAddresses },
    };
  }

  /** Plans the services on the changed hosts before and after the change, and applies the difference except the servers. */
  #advanceRoutes({ routes, certificates, tasks }: ProxyChange): PlanStep | undefined {
    const certified = [...certificates].flatMap(([id, next]) => this.#certificates.hostsOf(id, next));
    const hosts = [...certified, ...[...routes].flatMap(([id, next]) => this.#owners.hostsOf(id, next))];
    const isShared = (host: string): boolean =>
      host === '*' || host === this.#context.settings.defaultCertificate;
    const before = this.#planHosts(hosts);
    routes.forEach((owner, id) => this.#owners.set(id, owner));
    certificates.forEach((certificate, id) => this.#certificates.set(id, certificate));
    const after = this.#planHosts(hosts);
    if (before === undefined || after === undefined || certified.some(isShared)) {
      return undefined;
    }
    const { plan, bundles } = this.#planned;
    // Only the services with `tasks` get new servers, so no other may gain or lose a backend.
    const othersOf = ({ backends }: PlannedProxy): string =>
      backends
        .flatMap(({ name, route }) => (tasks.has(route.owner.id) ? [] : name))
        .sort()
        .join();
    if (othersOf(before) !== othersOf(after) || hasAccessChanged(before, after)) {
      return undefined;
    }
    const removed = new Set(before.plan.map);
    const isSameMap =
      removed.size === after.plan.map.length && after.plan.map.every((line) => removed.has(line));
    const map = isSameMap ? plan.map : [...plan.map.filter((line) => !removed.has(line)), ...after.plan.map];
    replaceEntries(plan.slots.byRoute, before.plan.slots.byRoute, after.plan.slots.byRoute);
    replaceEntries(plan.certificates, before.plan.certificates, after.plan.certificates);
    before.bundles.forEach((_bundle, filter) => bundles.delete(filter));
    after.bundles.forEach((bundle, filter) => bundles.set(filter, bundle));
    before.backends.forEach(({ route }) => this.#backends.delete(route.owner.id));
    Map.groupBy(after.backends, ({ route }) => route.owner.id).forEach((all, id) =>
      this.#backends.set(id, all),
    );
    this.#planned = {
      ...this.#planned,
      plan: { ...plan, map, slots: { ...plan.slots, used: after.plan.slots.used } },
    };
    return {
      before: { ...before.plan, map: plan.map },
      after: { ...after, lists: this.#planned.lists, plan: { ...after.plan, map } },
    };
  }

  /** Plans the services on these hosts alone. Returns undefined unless they are independent of all others. */
  #planHosts(changedHosts: readonly string[]): PlannedProxy | undefined {
    const owners = this.#owners.on(changedHosts);
    const hosts = owners.flatMap((owner) => this.#owners.hostsOf(owner.id, undefined));
    if (
      this.#hasPassthrough ||
      this.#owners.on(hosts).length > owners.length ||
      !owners.every(isSelfContained)
    ) {
      return undefined;
    }
    const certificates = this.#certificates.on([...hosts, '*']);
    const planned = planProxy(
      { ...this.#context, owners, certificates },
      this.#listeners,
      this.#planned.plan,
    );
    planned.bundles.delete(DEFAULT_FILTER);
    Reflect.deleteProperty(planned.plan.certificates, DEFAULT_FILTER);
    // Services share access lists and pages.
    const hasLists = lineCountOf(planned.lists) > lineCountOf(new AccessLists(new Map()));
    return planned.needsReload || hasLists ? undefined : planned;
  }
}

function replaceEntries<T>(
  record: Record<string, T>,
  removed: object,
  added: Readonly<Record<string, T>>,
): void {
  Object.keys(removed).forEach((key) => Object.hasOwn(added, key) || Reflect.deleteProperty(record, key));
  Object.assign(record, added);
}

/** A project that loses access also loses its open connections, which needs the complete plan. */
function hasAccessChanged(before: PlannedProxy, after: PlannedProxy): boolean {
  const accessOf = ({ backends }: PlannedProxy) =>
    new Map(backends.map(({ route: { owner } }) => [owner.id, owner.access]));
  const former = accessOf(before);
  return [...accessOf(after)].some(([id, access]) => former.has(id) && !isDeepEqual(former.get(id), access));
}
