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
  type BucketsOf,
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
  protected abstract objectsIn<K extends keyof BucketsOf>(
    kind: K,
    bucket: BucketsOf[K],
    key: string,
  ): ObjectOf[K][];
  protected abstract ownerOf(claim: string): Owner | undefined;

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
    return this.objectsIn('task', 'service', serviceId);
  }

  tasksByNode(nodeId: string): Task[] {
    return this.objectsIn('task', 'node', nodeId);
  }

  tasksBySlot(serviceId: string, slot: number): Task[] {
    return this.objectsIn('task', 'slot', slotKey(serviceId, slot));
  }

  oneOffTasksOf(serviceId: string): Task[] {
    return this.objectsIn('task', 'oneOff', serviceId);
  }

  servicesByHostPort(protocol: string, port: number): Service[] {
    return this.objectsIn('service', 'hostPort', portClaim(protocol, port));
  }

  sidecarsOf(serviceName: string): Service[] {
    return this.objectsIn('service', 'sidecarTarget', serviceName);
  }

  servicesByDomain(host: string): Service[] {
    return this.objectsIn('service', 'domain', host);
  }

  stoppedServices(stack: string): Service[] {
    return this.objectsIn('service', 'stoppedStack', stack);
  }

  deploymentsByTarget(kind: Deployment['kind'], name: string): Deployment[] {
    return this.objectsIn('deployment', 'target', targetKey(kind, name));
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
  readonly #state: StoreState;

  constructor(state: StoreState) {
    super();
    this.#state = state;
  }

  get logIndex(): number {
    return this.#state.logIndex;
  }

  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    return this.#state.tables[kind].get(id);
  }

  list<K extends Kind>(kind: K): ObjectOf[K][] {
    return [...this.#state.tables[kind].values()];
  }

  count(kind: Kind): number {
    return this.#state.tables[kind].size;
  }

  countAddresses(networkId: string): number {
    return this.#state.addressCounts.get(networkId) ?? 0;
  }

  override tasksByService(serviceId: string): Task[] {
    const cached = this.#state.cachedTasks.get(serviceId);
    if (cached !== undefined) {
      return cached.slice();
    }
    const tasks = super.tasksByService(serviceId);
    if (tasks.length > 0) {
      this.#state.cachedTasks.set(serviceId, tasks.slice());
    }
    return tasks;
  }

  protected objectsIn<K extends keyof BucketsOf>(kind: K, bucket: BucketsOf[K], key: string): ObjectOf[K][] {
    const table = this.#state.tables[kind];
    const objects: ObjectOf[K][] = [];
    for (const id of this.#state.buckets[bucket].get(key)) {
      const object = table.get(id);
      if (object !== undefined) {
        objects.push(object);
      }
    }
    return objects;
  }

  protected ownerOf(claim: string): Owner | undefined {
    return this.#state.claims.get(claim);
  }
}
