import { isDeepEqual, setOrDelete, type SwarmError } from '@skep/kernel';
import {
  conditionOf,
  isTerminalState,
  slotOrNodeOf,
  type Cluster,
  type Node,
  type Project,
  type Service,
  type Task,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import {
  NodeSet,
  addedReplicas,
  faultOf,
  heldNodeOf,
  isActive,
  targetServiceOf,
  type PendingScaleUp,
  type SettledService,
  type TaskPlan,
} from '@skep/orchestrator';
import type { ReadTx, StoreEvent } from '@skep/store';

/** A task that still needs addresses or a node. */
function isWaiting(task: Task | undefined): boolean {
  return (
    task !== undefined && isActive(task) && (task.status.state === 'new' || task.status.state === 'pending')
  );
}

const isUnproven = (task: Task | undefined): boolean =>
  task?.status.state === 'running' && task.proof === undefined;

const isPlacedLater = (task: Task | undefined): boolean =>
  task?.cause === 'move' || task?.targetTaskId !== undefined;

/** Whether a task change can affect its service's plan. Intermediate start states cannot. */
function affectsService(before: Task | undefined, after: Task | undefined): boolean {
  if (before === undefined || after === undefined) {
    return true;
  }
  const [was, is] = [before.status.state, after.status.state];
  return (
    before.desiredState !== after.desiredState ||
    before.nodeId !== after.nodeId ||
    (before.lostAtMs ?? after.lostAtMs) !== undefined ||
    before.isChallenger !== after.isChallenger ||
    (before.proof !== after.proof && after.proof === 'confirmed') ||
    before.status.readiness !== after.status.readiness ||
    (was !== is && (is === after.desiredState || is === 'running' || isTerminalState(is)))
  );
}

/** Whether a node change can affect task placement. Heartbeats, versions and certificates cannot. */
function affectsPlacement(before: Node | undefined, after: Node | undefined): boolean {
  if (before === undefined || after === undefined) {
    return true;
  }
  return (
    before.status.state !== after.status.state ||
    before.status.isHeld !== after.status.isHeld ||
    before.status.isPoweredOff !== after.status.isPoweredOff ||
    conditionOf(before, 'diskPressure')?.sinceMs !== conditionOf(after, 'diskPressure')?.sinceMs ||
    !isDeepEqual(before.spec, after.spec) ||
    !isDeepEqual(before.description, after.description)
  );
}

/**
 * Whether a task's replacement may now be placed: the task can no longer be adopted, or it has a per-node replica limit
 * and has started.
 */
function unblocksReplacement(before: Task | undefined, after: Task | undefined): boolean {
  if (before?.lostAtMs !== undefined) {
    return after?.lostAtMs === undefined;
  }
  return (
    after?.status.state === 'running' &&
    before?.status.state !== 'running' &&
    (after.spec.placement?.maxReplicasPerNode ?? 0) > 0
  );
}

/** Whether a cluster change can affect services. Metadata and the state of rebalancing and alerts cannot. */
function affectsServices(before: Cluster | undefined, after: Cluster | undefined): boolean {
  const ignored = { rebalance: 0, notified: 0, silences: 0, version: 0, updatedAtMs: 0, changedFrom: 0 };
  return !isDeepEqual({ ...before, ...ignored }, { ...after, ...ignored });
}

/** Returns the {@link WakeTimes} key of a slot. The key of a service is its ID. */
export function slotKey(serviceId: string, slot: string): string {
  return `${serviceId}/${slot}`;
}

/** What a pass has taken from the queue, or has reserved on nodes. */
export interface PassScope {
  readonly serviceIds: ReadonlySet<string>;
  readonly taskIds: readonly string[];
  readonly hasCheckedBindings: boolean;
}

/**
 * The work queue of the control loops, derived from applied changes, and the scheduler's node set. All of it can be
 * rebuilt from the store.
 */
export class WorkQueue {
  nodes = new NodeSet();
  /** Services that need a full pass. */
  readonly services = new Set<string>();
  /** Slots to reconcile individually, by service, so that one change does not scan a large service. */
  readonly slots = new Map<string, Set<string>>();
  /** Services that are reconciled slot by slot until the service changes. See `settledStateOf`. */
  readonly settled = new Map<string, SettledService>();
  /** The pending scale-ups of settled services. */
  readonly growth = new Map<string, PendingScaleUp>();
  /** Global services and global jobs. */
  readonly #globalServices = new Set<string>();
  /** Tasks without addresses or node. */
  readonly waiting = new Set<string>();
  /** Waiting tasks whose retry follows the queued pass of their service. */
  postponed: readonly string[] = [];
  /** Services that lack a VIP or a port, with the error. They are retried before the waiting tasks. */
  readonly unallocated = new Map<string, SwarmError>();
  /** A change may have made pending tasks schedulable. */
  isRetryDue = false;
  hasNewNetworks = false;
  /** Tasks may run without a binding to their volumes; see `restoreBindings`. */
  isBindingCheckDue = false;
  #unreadTaskIds: string[] = [];
  /** When this leader began to watch each task that has yet to prove itself, on its monotonic clock. */
  readonly #watchedSinceMs = new Map<string, number>();

  get hasServices(): boolean {
    return this.services.size > 0 || this.slots.size > 0 || this.growth.size > 0;
  }

  get isEmpty(): boolean {
    return (
      !this.hasServices &&
      !this.hasNewNetworks &&
      !(this.isRetryDue && this.waiting.size + this.unallocated.size > 0)
    );
  }

  /** Whether {@link rebuild} has left tasks for {@link readTasks}. No pass may run until they are read. */
  get isRebuilding(): boolean {
    return this.#unreadTaskIds.length > 0;
  }

  /** Rebuilds the queue from the store, after an election, a snapshot restore or repeated failures. */
  rebuild(tx: ReadTx, tasksMax: number = Infinity): void {
    this.nodes = NodeSet.withoutTasks(tx);
    this.waiting.clear();
    this.slots.clear();
    this.settled.clear();
    this.growth.clear();
    this.#globalServices.clear();
    for (const service of tx.list('service')) {
      this.#onService(service.id, service);
    }
    this.#unreadTaskIds = tx.list('task').map(({ id }) => id);
    this.readTasks(tx, tasksMax);
    this.isRetryDue = true;
    this.hasNewNetworks = true;
    this.isBindingCheckDue = true;
  }

  /** Continues a rebuild. */
  readTasks(tx: ReadTx, count: number): void {
    for (const task of this.#unreadTaskIds.splice(0, count).flatMap((id) => tx.get('task', id) ?? [])) {
      this.nodes.syncTask(task.id, task);
      this.services.add(task.serviceId);
      if (isWaiting(task)) {
        this.waiting.add(task.id);
      }
    }
  }

  /** Queues the work of a pass again, because its writes were not committed, or only some of them. */
  undoPass(tx: ReadTx, { serviceIds, taskIds, hasCheckedBindings }: PassScope): void {
    serviceIds.forEach((id) => this.services.add(id));
    taskIds.forEach((id) => this.nodes.syncTask(id, tx.get('task', id)));
    this.isRetryDue = true;
    this.hasNewNetworks = true;
    this.isBindingCheckDue ||= hasCheckedBindings;
  }

  addEvents(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      switch (event.kind) {
        case 'task':
          this.#onTask(event.id, event.old, event.new);
          break;
        case 'service':
          if (!this.#addScaleUp(event.old, event.new)) {
            this.#onService(event.id, event.new);
          }
          this.#addRelatives(tx, event.new ?? event.old);
          this.isRetryDue = true;
          break;
        case 'node':
          this.#onNode(tx, event.id, { before: event.old, after: event.new });
          break;
        case 'network':
          this.#onNetwork(tx, event.id);
          break;
        case 'cluster':
          this.nodes.syncCluster(event.new);
          this.hasNewNetworks ||= !isDeepEqual(event.old?.addressPools, event.new?.addressPools);
          if (affectsServices(event.old, event.new)) {
            tx.list('service').forEach(({ id }) => this.services.add(id));
            this.isRetryDue = true;
          }
          break;
        case 'project':
          this.#onProject(event.old, event.new);
          break;
        case 'volume':
          this.#onVolume(tx, event.old, event.new);
          break;
        case 'volumeTransfer':
          this.#onTransfer(tx, event.new);
          break;
        default:
          break;
      }
    }
  }

  /** Returns for how long a running task has been watched. The first call starts that time. */
  watch(taskId: string, monotonicMs: number): number {
    const sinceMs = this.#watchedSinceMs.get(taskId) ?? monotonicMs;
    this.#watchedSinceMs.set(taskId, sinceMs);
    return monotonicMs - sinceMs;
  }

  /** Records the result of a full pass. */
  recordServicePass(serviceId: string, settled?: SettledService, growth?: PendingScaleUp): void {
    setOrDelete(this.settled, serviceId, settled);
    setOrDelete(this.growth, serviceId, settled && growth);
  }

  /** Records a batch of a scale-up. Without a plan, the scale-up has ended. */
  recordGrowth(serviceId: string, plan?: Pick<TaskPlan, 'growth' | 'filledUpToSlot'>): void {
    const settled = this.settled.get(serviceId);
    this.recordServicePass(
      serviceId,
      settled && { ...settled, filledUpToSlot: plan?.filledUpToSlot },
      plan?.growth,
    );
  }

  /** Queues a slot, or its service if that is not settled. */
  addSlot(serviceId: string, slot: string): void {
    if (!this.settled.has(serviceId)) {
      this.services.add(serviceId);
      return;
    }
    const slots = this.slots.get(serviceId) ?? new Set();
    this.slots.set(serviceId, slots.add(slot));
  }

  /** Queues the slots of all tasks on a node, because they may have to move. */
  addNodeTasks(tx: ReadTx, nodeId: string): void {
    tx.tasksByNode(nodeId).forEach((task) => this.addSlot(task.serviceId, slotOrNodeOf(task)));
  }

  /** Queues a service or slot whose wake time is due. See {@link slotKey}. */
  addDue(key: string): void {
    const slash = key.indexOf('/');
    if (slash < 0) {
      this.services.add(key);
    } else {
      this.addSlot(key.slice(0, slash), key.slice(slash + 1));
    }
  }

  #onProject(before: Project | undefined, after: Project | undefined): void {
    if (!isDeepEqual(before?.quota, after?.quota)) {
      this.#globalServices.forEach((id) => this.services.add(id));
      this.isRetryDue = true;
    }
  }

  /** Queues only the new slots, if the change is a scale-up of a settled service. Returns whether it is. */
  #addScaleUp(before: Service | undefined, after: Service | undefined): boolean {
    const afterSlot = this.settled.get(after?.id ?? '')?.filledUpToSlot;
    if (before === undefined || after === undefined || afterSlot === undefined) {
      return false;
    }
    const added = addedReplicas(before, after);
    if (added > 0) {
      this.growth.set(after.id, { afterSlot, count: added + (this.growth.get(after.id)?.count ?? 0) });
    }
    return added > 0;
  }

  #onService(id: string, service: Service | undefined): void {
    this.services.add(id);
    if (service?.spec.mode.type === 'global' || service?.spec.mode.type === 'global-job') {
      this.#globalServices.add(id);
    } else {
      this.#globalServices.delete(id);
    }
  }

  /** Queues the target and the sidecars of a service, which store fields that depend on it. */
  #addRelatives(tx: ReadTx, service: Service | undefined): void {
    const relatives =
      service && [targetServiceOf(tx, service.spec) ?? [], tx.sidecarsOf(service.spec.name)].flat();
    relatives?.forEach(({ id }) => this.services.add(id));
  }

  #onTask(id: string, before: Task | undefined, after: Task | undefined): void {
    const hasFreedResources = this.nodes.syncTask(id, after);
    if (!isUnproven(after)) {
      this.#watchedSinceMs.delete(id);
    }
    if (isWaiting(after)) {
      this.waiting.add(id);
      // A rebalance creates its tasks outside a pass, so no pass has tried to place them. A target waits for its sidecars.
      this.isRetryDue ||= before === undefined && isPlacedLater(after);
    } else {
      this.waiting.delete(id);
    }
    const task = after ?? before;
    if (task !== undefined && affectsService(before, after)) {
      this.addSlot(task.serviceId, slotOrNodeOf(task));
      if (this.settled.get(task.serviceId)?.startedTaskId === id) {
        this.services.add(task.serviceId);
      }
    }
    const hasFreedAddress =
      before !== undefined &&
      before.networks.length > 0 &&
      (after === undefined || isTerminalState(after.status.state));
    this.isRetryDue ||= hasFreedResources || hasFreedAddress || unblocksReplacement(before, after);
  }

  #onNode(
    tx: ReadTx,
    id: string,
    change: { readonly before: Node | undefined; readonly after: Node | undefined },
  ): void {
    this.nodes.syncNode(id, change.after);
    if (!affectsPlacement(change.before, change.after)) {
      return;
    }
    this.isRetryDue = true;
    this.addNodeTasks(tx, id);
    this.#globalServices.forEach((serviceId) => this.services.add(serviceId));
  }

  #onVolume(tx: ReadTx, before: Volume | undefined, after: Volume | undefined): void {
    this.isRetryDue = true;
    const evicts = (copy: Volume | undefined): unknown =>
      copy && (copy.stale?.reason ?? faultOf(copy) ?? copy.expectedDataId);
    if (after !== undefined && evicts(after) !== undefined && evicts(after) !== evicts(before)) {
      this.addNodeTasks(tx, after.nodeId);
    }
  }

  #onTransfer(tx: ReadTx, transfer: VolumeTransfer | undefined): void {
    this.isRetryDue = true;
    if (transfer?.phase === 'stopping') {
      this.addNodeTasks(tx, heldNodeOf(transfer));
    }
  }

  #onNetwork(tx: ReadTx, id: string): void {
    this.hasNewNetworks = true;
    this.isRetryDue = true;
    const isIngress = tx.get('network', id)?.spec.ingress === true;
    const users = isIngress ? tx.list('service') : tx.find('service', 'reference', id);
    users.forEach((service) => this.services.add(service.id));
  }
}
