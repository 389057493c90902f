import type { Cluster, Deployment, HistoryRecord, Service, Task, TaskStatus } from '@skep/model';

import type { IndexOf, IndexedKind } from './index-keys.ts';
import type { Kind, NamedKind, ObjectOf } from './objects.ts';
import type { TimeChange } from './retime.ts';

/** The object that holds a unique claim. */
export interface Owner {
  readonly kind: Kind;
  readonly id: string;
}

/**
 * A consistent view of the replicated state. Objects are immutable and may be retained. The view is valid only during
 * the synchronous call that received it. Lists are unordered.
 */
export interface ReadTx {
  /** The Raft log index of this view. */
  readonly logIndex: number;
  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined;
  list<K extends Kind>(kind: K): ObjectOf[K][];
  count(kind: Kind): number;
  /** Returns the objects under a key of an index; see `index-keys.ts`. A partial index, such as `manager`, has no key. */
  find<K extends IndexedKind>(kind: K, index: IndexOf<K>, key?: string): ObjectOf[K][];
  /** Case-insensitive lookup by name. An object that is pending deletion has released its name. */
  byName<K extends NamedKind>(kind: K, name: string): ObjectOf[K] | undefined;
  /** Returns up to `limit` objects whose ID starts with `prefix`, for Docker's short IDs. */
  byIdPrefix<K extends Kind>(kind: K, prefix: string, limit?: number): ObjectOf[K][];
  /** Returns the cluster object, or undefined before `init`. */
  cluster(): Cluster | undefined;
  /** Returns the routing mesh's network, or undefined if an administrator removed it. */
  ingressNetwork(): ObjectOf['network'] | undefined;
  tasksByService(serviceId: string): Task[];
  /** Whether a service has a task that matches. It stops reading at the first one. */
  hasTask(serviceId: string, matches?: (task: Task) => boolean): boolean;
  /** Returns the tasks assigned to a node. An empty ID returns the unassigned tasks, including terminated ones. */
  tasksByNode(nodeId: string): Task[];
  /** Applies a pure function to the tasks of a node. The store caches the result until one of them changes. */
  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T;
  /** Takes a slot number, or the result of `slotOrNodeOf`. All tasks of a global service have the number 0. */
  tasksBySlot(serviceId: string, slot: number | string): Task[];
  /** Returns the tasks of `swarm run` that were created from a service. */
  oneOffTasksOf(serviceId: string): Task[];
  /** Returns the services with a live spec that publishes a port in host mode, except those that are pending deletion. */
  servicesByHostPort(protocol: string, port: number): Service[];
  /** Returns the services with a route or redirect for exactly this host, except those that are pending deletion. */
  servicesByDomain(host: string): Service[];
  /** Returns the services that use the network namespace of a service, except those that are pending deletion. */
  sidecarsOf(serviceName: string): Service[];
  /** Returns the stopped services of a stack, except those that are pending deletion. */
  stoppedServices(stack: string): Service[];
  deploymentsByTarget(kind: Deployment['kind'], name: string): Deployment[];
  apiTokenBySha256(sha256: string): ObjectOf['apiToken'] | undefined;
  sessionBySha256(sha256: string): ObjectOf['session'] | undefined;
  /** Returns the live task, service or attachment that holds an address, given without prefix length. */
  ownerOfAddress(networkId: string, address: string): Owner | undefined;
  /** Number of addresses in use on a network, VIPs included. */
  countAddresses(networkId: string): number;
  /** The service that holds a port published in ingress mode. */
  ownerOfIngressPort(protocol: string, port: number): Owner | undefined;
  ownerOfVni(vni: number): Owner | undefined;
}

/** A value that a patch condition can compare. */
export type Scalar = string | number | boolean | null;

export interface PatchOptions {
  /** Top-level fields that must have these values when the entry is applied (null: absent). */
  readonly when?: Readonly<Record<string, Scalar>>;
}

export interface WriteTx extends ReadTx {
  /** The proposer's time, which is stored in the entry. A change must use no other clock. */
  readonly nowMs: number;
  /** Values that the steps of one transaction share. They are not stored. */
  readonly scratch: Map<symbol, unknown>;
  /**
   * Adds an object. `version`, `createdAtMs` and `updatedAtMs` are set when it is applied.
   * @throws SwarmError `already_exists` for an existing ID, `name_conflict` for a name in use, `invalid_argument` for a
   * port in use, `version_conflict` for a VNI or address in use.
   */
  create<K extends Kind>(kind: K, object: NewObject<ObjectOf[K]>): ObjectOf[K];
  /**
   * Replaces an object with optimistic locking: `object.version` must equal the stored version.
   * @throws SwarmError `version_conflict` "update out of sequence", `not_found`, `name_conflict`.
   */
  update<K extends Kind>(kind: K, object: ObjectOf[K]): ObjectOf[K];
  /**
   * Sets or, with undefined, removes top-level fields, without conflicting with writers of other fields. Scalar fields
   * use compare-and-set, and `when` adds more conditions.
   * @throws SwarmError `not_found`, or `version_conflict` if a condition of `when` already fails.
   */
  patch<K extends Kind>(
    kind: K,
    id: string,
    fields: PatchFields<ObjectOf[K]>,
    options?: PatchOptions,
  ): ObjectOf[K];
  /**
   * Advances a task's status, and records `startedAtMs` and `endedAtMs`. Returns false if the task does not exist, or
   * the status is unchanged or would regress.
   */
  setTaskStatus(taskId: string, status: TaskStatus): boolean;
  /** Removes an object, only at `version` if that is given. Returns false if it does not exist. */
  remove(kind: Kind, id: string, options?: { readonly version?: number }): boolean;
  /**
   * Corrects times that a wrong clock wrote, including `createdAtMs`. It conflicts with no other write. This transaction
   * does not see the result.
   */
  retime(kind: Kind, id: string, changes: readonly TimeChange[]): void;
  /** Returns the objects that this transaction has written so far, with their stored and their new state. */
  changes(): Iterable<{
    readonly kind: Kind;
    readonly base: ObjectOf[Kind] | undefined;
    readonly next: ObjectOf[Kind] | undefined;
  }>;
  /** Adds an audit or event record to the entry. */
  record(record: HistoryRecord): void;
  /** Drops history records up to a log index, once every manager has projected them. */
  trimHistory(upToLogIndex: number): void;
  /** Continues on a private copy of the state, so that a dry run stays consistent while later entries are applied. */
  detach(): void;
}

type MetaFields = 'version' | 'createdAtMs' | 'updatedAtMs';

/** An object to create. The fields that the store sets are optional. */
export type NewObject<T> = Omit<T, MetaFields> & Partial<Pick<T, MetaFields & keyof T>>;

/** Fields to set; an explicit `undefined` removes an optional field. */
export type PatchFields<T> = { readonly [F in Exclude<keyof T, MetaFields | 'id'>]?: T[F] | undefined };
