import {
  compareTaskStates,
  isLostTask,
  isTerminalState,
  type Cluster,
  type GenericResource,
  type Node,
  type Task,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isActive } from '../../core/tasks/slot.ts';
import { usageOf, type Demand } from './demand.ts';
import { FAILURES_MAX, FAILURE_WINDOW_MS, NodeInfo, type Usage } from './node-info.ts';

/** The resources that a task holds on its node. */
interface Reservation {
  readonly nodeId: string;
  readonly serviceId: string;
  readonly usage: Usage;
  readonly generic: readonly GenericResource[];
  readonly isCounted: boolean;
}

/** What all tasks of a node hold together. */
interface NodeTotals {
  readonly taskCount: number;
  /** The sum of CPU and memory, and one item for each task with host ports or generic resources. */
  readonly holdings: readonly Pick<Reservation, 'serviceId' | 'usage' | 'generic'>[];
}

const NO_GENERIC: readonly GenericResource[] = [];
const NO_USAGE: Usage = { nanoCpus: 0, memoryBytes: 0, hostPorts: [] };

/**
 * The scheduler's cache of all nodes and their free resources. It is updated incrementally, so that a decision need not
 * read all tasks. Everything except recent failures can be rebuilt from the store.
 */
export class NodeSet {
  readonly #nodes = new Map<string, NodeInfo>();
  readonly #reservations = new Map<string, Reservation>();
  /** The number of reservations per service. */
  readonly #countByService = new Map<string, number>();
  #systemReserved: Cluster['systemReserved'] | undefined;
  /** Set if only the tasks of these services are known individually. */
  #trackedIds: Set<string> | undefined;

  static fromStore(tx: ReadTx): NodeSet {
    const set = NodeSet.withoutTasks(tx);
    tx.list('task').forEach((task) => set.syncTask(task.id, task));
    return set;
  }

  /**
   * Like {@link fromStore}, but reads only the tasks of the nodes that have changed since the last call. Call
   * {@link track} before you place or release the tasks of an existing service.
   */
  static fromTotals(tx: ReadTx): NodeSet {
    const set = NodeSet.withoutTasks(tx);
    set.#trackedIds = new Set();
    for (const info of set.all()) {
      const { taskCount, holdings } = tx.summarizeNode(info.id, totalsOf);
      info.taskCount = taskCount;
      holdings.forEach(({ serviceId, usage, generic }) => info.hold(serviceId, usage, generic));
    }
    return set;
  }

  static withoutTasks(tx: ReadTx): NodeSet {
    const set = new NodeSet();
    set.syncCluster(tx.cluster());
    tx.list('node').forEach((node) => set.syncNode(node.id, node));
    return set;
  }

  get(id: string): NodeInfo | undefined {
    return this.#nodes.get(id);
  }

  all(): Iterable<NodeInfo> {
    return this.#nodes.values();
  }

  get size(): number {
    return this.#nodes.size;
  }

  hasTasksOf(serviceId: string): boolean {
    return this.#countByService.has(serviceId);
  }

  /** Makes the tasks of a service known individually, unless they are. The totals of their nodes stay the same. */
  track(tx: ReadTx, serviceId: string): void {
    if (this.#trackedIds?.has(serviceId) !== false) {
      return;
    }
    this.#trackedIds.add(serviceId);
    for (const task of tx.tasksByService(serviceId)) {
      const reservation = reservationOf(task, undefined);
      const info = this.#nodes.get(task.nodeId ?? '');
      if (reservation !== undefined && info !== undefined) {
        info.release(serviceId, reservation.usage, reservation.generic);
        info.taskCount -= Number(reservation.isCounted);
      }
      this.#set(task.id, undefined, reservation);
    }
  }

  /** Releases the reservations of all tasks of a service. */
  unplaceService(tx: ReadTx, serviceId: string): void {
    this.track(tx, serviceId);
    tx.tasksByService(serviceId).forEach(({ id }) => this.unplace(id));
  }

  /** Applies the cluster's system reservation to all nodes. */
  syncCluster(cluster: Pick<Cluster, 'systemReserved'> | undefined): void {
    this.#systemReserved = cluster?.systemReserved;
    this.#nodes.forEach((info) => info.reserveForSystem(this.#systemReserved));
  }

  /** Adds or updates a node, or removes it if `node` is undefined. */
  syncNode(id: string, node: Node | undefined): void {
    const info = this.#nodes.get(id);
    if (node === undefined) {
      this.#nodes.delete(id);
    } else if (info === undefined) {
      this.#addNode(new NodeInfo(node));
    } else {
      info.update(node);
    }
    this.#nodes.get(id)?.reserveForSystem(this.#systemReserved);
  }

  #addNode(info: NodeInfo): void {
    this.#nodes.set(info.id, info);
    for (const reservation of this.#reservations.values()) {
      if (reservation.nodeId === info.id) {
        applyReservation(info, reservation, 1);
      }
    }
  }

  /** Adds or updates a task, or removes it if `task` is undefined. Returns whether resources were freed. */
  syncTask(id: string, task: Task | undefined): boolean {
    const before = this.#reservations.get(id);
    const after = reservationOf(task, before);
    if (before === after) {
      return false;
    }
    this.#set(id, before, after);
    const isReleased = before !== undefined && after === undefined;
    if (isReleased && (task?.status.state === 'failed' || task?.status.state === 'rejected')) {
      const atMs = task.endedAtMs ?? task.status.atMs;
      // The service ran well elsewhere until a rebalance moved it, so one failure is enough to avoid the node.
      const isFailedMove = task.cause === 'move' && atMs - task.createdAtMs < FAILURE_WINDOW_MS;
      this.#nodes.get(before.nodeId)?.recordFailures(before.serviceId, atMs, isFailedMove ? FAILURES_MAX : 1);
    }
    return isReleased;
  }

  /** Adds the nodes that own each of the demand's host IPs. An unknown address may be on any node. */
  withAddressHolders(demand: Demand): Demand {
    const holders = demand.hostAddresses.map(
      (address) => new Set([...this.all()].filter((info) => info.hasAddress(address)).map(({ id }) => id)),
    );
    const addressHolders = holders.filter(({ size }) => size > 0);
    return addressHolders.length === 0 ? demand : { ...demand, addressHolders };
  }

  /** Reserves resources for a placement that is not committed yet. Returns the generic resources that it gets. */
  place(taskId: string, info: NodeInfo, demand: Demand): readonly GenericResource[] {
    const generic = demand.generic.length === 0 ? NO_GENERIC : info.generic.claim(demand.generic);
    if (generic.length > 0) {
      info.generic.release(generic);
    }
    const { serviceId, nanoCpus, memoryBytes, hostPorts } = demand;
    this.#set(taskId, this.#reservations.get(taskId), {
      nodeId: info.id,
      serviceId,
      usage: { nanoCpus, memoryBytes, hostPorts },
      generic,
      isCounted: true,
    });
    return generic;
  }

  /** Releases the reservation of an uncommitted placement. */
  unplace(taskId: string): void {
    this.#set(taskId, this.#reservations.get(taskId), undefined);
  }

  /** Runs `fn` as if the tasks did not count for spreading and per-node limits, or held nothing at all. */
  ignoring<T>(taskIds: readonly string[], what: 'count' | 'all', fn: () => T): T {
    const saved = taskIds.map((id) => [id, this.#reservations.get(id)] as const);
    for (const [id, held] of saved) {
      const usage = what === 'all' ? { usage: NO_USAGE, generic: NO_GENERIC } : {};
      this.#set(id, held, held && { ...held, ...usage, isCounted: false });
    }
    try {
      return fn();
    } finally {
      saved.forEach(([id, held]) => this.#set(id, this.#reservations.get(id), held));
    }
  }

  #set(id: string, before: Reservation | undefined, after: Reservation | undefined): void {
    if (before !== undefined) {
      applyReservation(this.#nodes.get(before.nodeId), before, -1);
      this.#reservations.delete(id);
      this.#countService(before.serviceId, -1);
    }
    if (after !== undefined) {
      applyReservation(this.#nodes.get(after.nodeId), after, 1);
      this.#reservations.set(id, after);
      this.#countService(after.serviceId, 1);
    }
  }

  #countService(serviceId: string, step: 1 | -1): void {
    const count = (this.#countByService.get(serviceId) ?? 0) + step;
    if (count === 0) {
      this.#countByService.delete(serviceId);
    } else {
      this.#countByService.set(serviceId, count);
    }
  }
}

/** A task reserves resources from its assignment until it terminates. It counts for spreading while it is active or lost. */
function reservationOf(task: Task | undefined, before: Reservation | undefined): Reservation | undefined {
  if (
    task?.nodeId === undefined ||
    isTerminalState(task.status.state) ||
    compareTaskStates(task.status.state, 'assigned') < 0
  ) {
    return undefined;
  }
  const isCounted = isActive(task) || isLostTask(task);
  if (before?.nodeId === task.nodeId && before.isCounted === isCounted) {
    return before;
  }
  return {
    nodeId: task.nodeId,
    serviceId: task.serviceId,
    usage: usageOf(task),
    generic: task.assignedGenericResources ?? NO_GENERIC,
    isCounted,
  };
}

function totalsOf(tasks: readonly Task[]): NodeTotals {
  const sum = { ...NO_USAGE };
  const holdings = [{ serviceId: '', usage: sum, generic: NO_GENERIC }];
  let taskCount = 0;
  for (const reservation of tasks.flatMap((task) => reservationOf(task, undefined) ?? [])) {
    const { usage, generic, isCounted } = reservation;
    taskCount += Number(isCounted);
    if (usage.hostPorts.length + generic.length > 0) {
      holdings.push(reservation);
    } else {
      sum.nanoCpus += usage.nanoCpus;
      sum.memoryBytes += usage.memoryBytes;
    }
  }
  return { taskCount, holdings };
}

function applyReservation(info: NodeInfo | undefined, reservation: Reservation, step: 1 | -1): void {
  if (info === undefined) {
    return;
  }
  if (step === 1) {
    info.hold(reservation.serviceId, reservation.usage, reservation.generic);
  } else {
    info.release(reservation.serviceId, reservation.usage, reservation.generic);
  }
  if (reservation.isCounted) {
    info.count(reservation.serviceId, step);
  }
}
