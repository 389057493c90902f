import type { Cluster, Deployment, Service, Task } from '@skep/model';

import {
  INGRESS_CLAIM,
  addressClaim,
  nameClaim,
  portClaim,
  sha256Claim,
  slotKey,
  targetKey,
  vniClaim,
  type IndexOf,
  type IndexedKind,
} from './index-keys.ts';
import type { Kind, NamedKind, ObjectOf } from './objects.ts';
import type { StoreState } from './state.ts';
import type { Owner, ReadTx } from './tx.ts';

/** Implements the queries of {@link ReadTx} on the few lookups in which a view and an overlay differ. */
export abstract class ReadQueries implements ReadTx {
  abstract readonly logIndex: number;
  abstract get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined;
  abstract list<K extends Kind>(kind: K): ObjectOf[K][];
  abstract count(kind: Kind): number;
  abstract countAddresses(networkId: string): number;
  abstract summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T;
  /** Visits the objects under a key of an index until `visit` returns true. Returns whether it did. */
  protected abstract scan<K extends IndexedKind>(
    kind: K,
    index: IndexOf<K>,
    key: string,
    visit: (object: ObjectOf[K]) => boolean,
  ): boolean;
  protected abstract ownerOf(claim: string): Owner | undefined;

  find<K extends IndexedKind>(kind: K, index: IndexOf<K>, key = ''): ObjectOf[K][] {
    const objects: ObjectOf[K][] = [];
    this.scan(kind, index, key, (object) => {
      objects.push(object);
      return false;
    });
    return objects;
  }

  hasTask(serviceId: string, matches: (task: Task) => boolean = () => true): boolean {
    return this.scan('task', 'service', serviceId, matches);
  }

  byName<K extends NamedKind>(kind: K, name: string): ObjectOf[K] | undefined {
    const owner = this.ownerOf(nameClaim(kind, name));
    return owner === undefined ? undefined : this.get(kind, owner.id);
  }

  byIdPrefix<K extends Kind>(kind: K, prefix: string, limit = 2): ObjectOf[K][] {
    const exact = this.get(kind, prefix);
    if (exact !== undefined) {
      return [exact];
    }
    const found: ObjectOf[K][] = [];
    for (const object of this.list(kind)) {
      if (object.id.startsWith(prefix)) {
        found.push(object);
        if (found.length >= limit) {
          break;
        }
      }
    }
    return found;
  }

  cluster(): Cluster | undefined {
    const owner = this.ownerOf('cluster');
    return owner === undefined ? undefined : this.get('cluster', owner.id);
  }

  tasksByService(serviceId: string): Task[] {
    return this.find('task', 'service', serviceId);
  }

  tasksByNode(nodeId: string): Task[] {
    return this.find('task', 'node', nodeId);
  }

  tasksBySlot(serviceId: string, slot: number | string): Task[] {
    return this.find('task', 'slot', slotKey(serviceId, slot));
  }

  oneOffTasksOf(serviceId: string): Task[] {
    return this.find('task', 'oneOff', serviceId);
  }

  servicesByHostPort(protocol: string, port: number): Service[] {
    return this.find('service', 'hostPort', portClaim(protocol, port));
  }

  sidecarsOf(serviceName: string): Service[] {
    return this.find('service', 'sidecarTarget', serviceName);
  }

  servicesByDomain(host: string): Service[] {
    return this.find('service', 'domain', host);
  }

  stoppedServices(stack: string): Service[] {
    return this.find('service', 'stoppedStack', stack);
  }

  deploymentsByTarget(kind: Deployment['kind'], name: string): Deployment[] {
    return this.find('deployment', 'target', targetKey(kind, name));
  }

  ingressNetwork(): ObjectOf['network'] | undefined {
    const owner = this.ownerOf(INGRESS_CLAIM);
    return owner === undefined ? undefined : this.get('network', owner.id);
  }

  apiTokenBySha256(sha256: string): ObjectOf['apiToken'] | undefined {
    const owner = this.ownerOf(sha256Claim('apiToken', sha256));
    return owner === undefined ? undefined : this.get('apiToken', owner.id);
  }

  sessionBySha256(sha256: string): ObjectOf['session'] | undefined {
    const owner = this.ownerOf(sha256Claim('session', sha256));
    return owner === undefined ? undefined : this.get('session', owner.id);
  }

  ownerOfAddress(networkId: string, address: string): Owner | undefined {
    return this.ownerOf(addressClaim(networkId, address));
  }

  ownerOfIngressPort(protocol: string, port: number): Owner | undefined {
    return this.ownerOf(portClaim(protocol, port));
  }

  ownerOfVni(vni: number): Owner | undefined {
    return this.ownerOf(vniClaim(vni));
  }
}

/** A read-only view of the applied state. Valid until the next entry is applied. */
export class StateView extends ReadQueries {
  readonly state: StoreState;

  constructor(state: StoreState) {
    super();
    this.state = state;
  }

  get logIndex(): number {
    return this.state.logIndex;
  }

  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    return this.state.tables[kind].get(id);
  }

  list<K extends Kind>(kind: K): ObjectOf[K][] {
    return [...this.state.tables[kind].values()];
  }

  count(kind: Kind): number {
    return this.state.tables[kind].size;
  }

  countAddresses(networkId: string): number {
    return this.state.addressCounts.get(networkId) ?? 0;
  }

  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T {
    return this.state.summarizeNode(nodeId, summarize, () => this.tasksByNode(nodeId));
  }

  override tasksByService(serviceId: string): Task[] {
    const cached = this.state.cachedTasks.get(serviceId);
    if (cached !== undefined) {
      return cached.slice();
    }
    const tasks = super.tasksByService(serviceId);
    if (tasks.length > 0) {
      this.state.cachedTasks.set(serviceId, tasks.slice());
    }
    return tasks;
  }

  protected scan<K extends IndexedKind>(
    kind: K,
    index: IndexOf<K>,
    key: string,
    visit: (object: ObjectOf[K]) => boolean,
  ): boolean {
    const table = this.state.tables[kind];
    for (const id of this.state.indexes.get(kind, index, key)) {
      const object = table.get(id);
      if (object !== undefined && visit(object)) {
        return true;
      }
    }
    return false;
  }

  protected ownerOf(claim: string): Owner | undefined {
    return this.state.claims.get(claim);
  }
}
