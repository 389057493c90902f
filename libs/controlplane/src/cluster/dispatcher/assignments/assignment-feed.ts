import { CONSOLE_ROUTE_ID } from '@skep/model';
import { ISOLATION_ID, type Assignments, type WireEndpoint } from '@skep/wire';

import type { AssignmentView, ChangedObject } from './assignment-view.ts';
import { ChangeLog, type SharedObject } from './change-log.ts';
import { desiredEndpoint, desiredPeer } from './endpoint-assignments.ts';
import {
  ISOLATION_KINDS,
  desiredIsolationObject,
  hasActiveProjects,
  hostPortTaskIds,
  isIsolationCurrent,
} from './isolation-assignments.ts';
import { ROUTING_KINDS, desiredRoutingObject, routingIdsOf } from './proxy-assignments.ts';
import { EVERYWHERE, RESTRICTED, basicAuthSecretIdsOf, endpointId, ingressPortsOf } from './wire-objects.ts';

/** A feed has all assignments of these kinds. It also has the endpoints of the other nodes on the ingress network. */
const FEED_KINDS = ['peer', ...ISOLATION_KINDS, ...ROUTING_KINDS] as const;
type Key = readonly [kind: (typeof FEED_KINDS)[number] | 'endpoint', id: string];

const ISOLATION_KEY: Key = ['isolation', ISOLATION_ID];

/** The objects that one step of the first computation adds. */
const BUILD_STEP = 100;

const keysOf = (kind: Key[0], ids: Iterable<string>): Key[] => Array.from(ids, (id) => [kind, id]);

/**
 * The assignments that are the same for all nodes with a proxy, or all without. Each is computed, stored and encoded once, so the
 * leader's memory does not grow with the product of nodes and objects.
 */
export class AssignmentFeed {
  readonly log: ChangeLog;
  /** A feed ends with its ingress network. */
  readonly ingressId: string | undefined;
  readonly #runsProxy: boolean;
  /** The objects that the first computation has not reached. */
  readonly #unbuilt: Key[];
  /** The services with ports in the routing mesh. Every node needs their tasks. */
  readonly #publisherIds: Set<string>;
  #hasProjects = false;

  constructor(view: AssignmentView, runsProxy: boolean) {
    this.ingressId = view.tx.ingressNetwork()?.id;
    this.log = new ChangeLog(this.ingressId);
    this.#runsProxy = runsProxy;
    this.#publisherIds = new Set(view.servicesOn(EVERYWHERE));
    this.#unbuilt = [
      ...keysOf(
        'peer',
        view.tx.list('node').map(({ id }) => id),
      ),
      ...keysOf('policy', view.servicesOn(RESTRICTED)),
      ...this.#followProjects(view),
      ...this.#endpointKeys(view.idsOnNetwork(this.ingressId ?? '')),
      ...(runsProxy ? ROUTING_KINDS : []).flatMap((kind) => keysOf(kind, routingIdsOf(view, kind))),
    ];
  }

  /** Describes the feed's objects to an agent that keeps them in a new session. */
  get retained(): NonNullable<Assignments['retained']> {
    return { kinds: [...FEED_KINDS], networkIds: this.ingressId === undefined ? [] : [this.ingressId] };
  }

  /** Does one short step of the first computation. Returns true if the feed is complete. */
  build(view: AssignmentView): boolean {
    this.#unbuilt.splice(-BUILD_STEP).forEach((key) => this.#update(view, key));
    if (this.#unbuilt.length > 0) {
      return false;
    }
    this.log.checkpoint();
    return true;
  }

  /** Updates the assignments that depend on these objects. Returns true if any has changed. */
  apply(view: AssignmentView, changed: readonly ChangedObject[]): boolean {
    const { position } = this.log;
    const keys = changed.flatMap((object) => this.#keysOf(view, object));
    new Map(keys.map((key) => [key.join(':'), key])).forEach((key) => this.#update(view, key));
    return this.log.position !== position;
  }

  #keysOf(view: AssignmentView, changed: ChangedObject): Key[] {
    const { kind, id } = changed;
    switch (kind) {
      case 'task':
        return [...this.#endpointKeys([id]), ['hostPorts', id]];
      case 'attachment':
        return this.#endpointKeys([id]);
      case 'node':
        return [['peer', id], ...this.#isolationKeys(view, changed)];
      case 'service':
        return [
          ['routes', id],
          ['policy', id],
          ...this.#isolationKeys(view, changed),
          // A list may have lost its last route.
          ...keysOf('users', [
            ...basicAuthSecretIdsOf(view.tx.get('service', id)),
            ...this.log.idsOf('users'),
          ]),
          ...this.#followPorts(view, id),
        ];
      case 'secret':
        return [['users', id]];
      case 'certificate':
        return [[kind, id]];
      case 'project':
        return this.#followProjects(view);
      case 'cluster':
        return [['routes', CONSOLE_ROUTE_ID], ISOLATION_KEY];
      case 'network':
      case 'config':
        return [];
    }
  }

  #isolationKeys(view: AssignmentView, changed: ChangedObject): Key[] {
    const change = this.log.get(...ISOLATION_KEY)?.change;
    const current = change?.kind === 'isolation' ? change.value : undefined;
    return isIsolationCurrent(view, current, changed) ? [] : [ISOLATION_KEY];
  }

  #endpointKeys(memberIds: Iterable<string>): Key[] {
    const networkId = this.ingressId;
    return networkId === undefined
      ? []
      : Array.from(memberIds, (id) => ['endpoint', endpointId(id, networkId)]);
  }

  /** Includes the host-mode ports of all tasks if the cluster gets its first project or loses its last. */
  #followProjects(view: AssignmentView): Key[] {
    const hadProjects = this.#hasProjects;
    this.#hasProjects = hasActiveProjects(view.tx);
    const taskIds = this.#hasProjects === hadProjects ? [] : hostPortTaskIds(view);
    return [ISOLATION_KEY, ...keysOf('hostPorts', taskIds)];
  }

  /** Returns the endpoints of a service if it gets its first published port or loses its last. */
  #followPorts({ tx }: AssignmentView, id: string): Key[] {
    const service = tx.get('service', id);
    const isPublisher = service !== undefined && ingressPortsOf(service).length > 0;
    if (isPublisher === this.#publisherIds.has(id)) {
      return [];
    }
    this.#publisherIds[isPublisher ? 'add' : 'delete'](id);
    return this.#endpointKeys(tx.tasksByService(id).map((task) => task.id));
  }

  #update(view: AssignmentView, key: Key): void {
    this.log.set(...key, this.#desired(view, key));
  }

  #desired(view: AssignmentView, [kind, id]: Key): SharedObject | undefined {
    switch (kind) {
      case 'peer': {
        const peer = desiredPeer(view.tx.get('node', id));
        return peer && { ...peer, ownerId: id };
      }
      case 'endpoint':
        return this.#desiredEndpoint(view, id);
      case 'isolation':
      case 'policy':
      case 'hostPorts':
        return desiredIsolationObject(view, kind, id);
      default:
        return this.#runsProxy ? desiredRoutingObject(view, kind, id) : undefined;
    }
  }

  #desiredEndpoint(view: AssignmentView, id: string): SharedObject | undefined {
    const desired = desiredEndpoint(view, id);
    if (desired?.change.kind !== 'endpoint') {
      return undefined;
    }
    const { networkId, nodeId } = desired.change.value;
    const isNeeded = this.#runsProxy || !this.#isOnlyRouted(view, desired.change.value);
    return networkId === this.ingressId && isNeeded ? { ...desired, ownerId: nodeId } : undefined;
  }

  /**
   * Whether only proxies need the endpoint. A task that has served a published port can still have connections from every
   * node. Without another network, the nodes of a service learn only here that a stopping task has a replacement.
   */
  #isOnlyRouted({ tx }: AssignmentView, { serviceId, taskId }: WireEndpoint): boolean {
    const task = tx.get('task', taskId);
    const hasServedMesh = task?.endpointPorts?.some(({ publishMode }) => publishMode === 'ingress') === true;
    return (
      task !== undefined && task.networks.length > 1 && !hasServedMesh && !this.#publisherIds.has(serviceId)
    );
  }
}

/** The two feeds of a leader. Each is created for the first session that needs it. */
export class AssignmentFeeds {
  readonly #feeds = new Map<boolean, AssignmentFeed>();

  of(view: AssignmentView, runsProxy: boolean): AssignmentFeed {
    const feed = this.#feeds.get(runsProxy) ?? new AssignmentFeed(view, runsProxy);
    this.#feeds.set(runsProxy, feed);
    return feed;
  }

  /** Returns the feeds that have changed. */
  apply(view: AssignmentView, changed: readonly ChangedObject[]): AssignmentFeed[] {
    const ingressId = view.tx.ingressNetwork()?.id;
    this.#feeds.forEach((feed, key) => feed.ingressId === ingressId || this.#feeds.delete(key));
    return [...this.#feeds.values()].filter((feed) => feed.apply(view, changed));
  }

  clear(): void {
    this.#feeds.clear();
  }
}
