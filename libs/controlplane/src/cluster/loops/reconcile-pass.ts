import { isActiveTask, isSidecar, type Task } from '@skep/model';
import {
  VolumeIndex,
  allocateNetwork,
  allocateTask,
  groupTasks,
  reconcileIngressSubnets,
  recordAllocationError,
  recordExpectedPorts,
  restoreBindings,
  scheduleTasks,
  targetServiceOf,
} from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';

import type { PassContext } from './pass-context.ts';
import { continueScaleUps, runSlotPass, runServicePass, type ServiceContext } from './service-pass.ts';
import type { PassScope, WorkQueue } from './work-queue.ts';

/** The maximum number of tasks scheduled per pass. */
const PASS_SCHEDULE_MAX = 4000;

/** The full passes of one transaction stop after this many tasks per task that it may create, to keep it short. */
const READS_PER_CREATE = 15;
/** The fixed work for a service, which includes one search of the nodes, costs about as much as this many tasks. */
const SERVICE_COST = 30;

export interface PassResult extends PassScope {
  /** The number of tasks for which no address or node is available. */
  readonly unplacedCount: number;
}

/**
 * Runs one reconcile pass of all loops in one transaction: allocates networks, reconciles services (orchestrators,
 * restart and update policies, constraint enforcer, reaper), then allocates and schedules tasks. A new task is
 * committed with its addresses and node in the same entry. It does no I/O: all decisions are in the transaction.
 * It takes a limited amount of work from the queue, oldest first.
 */
export function runPass(tx: WriteTx, context: PassContext): PassResult {
  const { work } = context;
  const hasCheckedBindings = work.isBindingCheckDue;
  if (hasCheckedBindings) {
    work.isBindingCheckDue = false;
    restoreBindings(
      tx,
      tx.list('node').map(({ id }) => id),
    );
  }
  allocateNetworks(tx, context);
  if (work.isRetryDue) {
    work.unallocated.forEach((_error, id) => work.services.add(id));
  }
  const shared: ServiceContext = {
    ...context,
    created: [],
    volumes: new VolumeIndex(tx),
    visited: new Set(),
    taskCount: 0,
  };
  const fullPasses = new FullPasses(tx, shared);
  reconcileDirtySlots(tx, shared, (id) => fullPasses.run(id));
  const queuedSidecars = fullPasses.runQueued();
  continueScaleUps(tx, shared);
  // Sidecars follow their targets in the same transaction.
  const followers = [...shared.visited]
    .flatMap((id) => tx.get('service', id) ?? [])
    .flatMap(({ spec }) => tx.sidecarsOf(spec.name));
  new Set([...queuedSidecars, ...followers.map(({ id }) => id)]).forEach((id) => fullPasses.run(id));
  const waiting = takeWaitingTasks(tx, work, fullPasses);
  const unplacedCount = placeTasks(tx, [...waiting, ...shared.created], shared);
  releaseNetworks(tx);
  reconcileIngressSubnets(tx);
  // These include the sidecars that were placed with their targets.
  const taskIds = [...tx.changes()].flatMap(({ kind, next }) => (kind === 'task' && next ? next.id : []));
  return { serviceIds: shared.visited, taskIds, hasCheckedBindings, unplacedCount };
}

/** The full passes of one transaction. Each service gets at most one, and stays queued if it needs another. */
class FullPasses {
  readonly #tx: WriteTx;
  readonly #context: ServiceContext;
  readonly #done = new Set<string>();

  constructor(tx: WriteTx, context: ServiceContext) {
    this.#tx = tx;
    this.#context = context;
  }

  isPending(serviceId: string): boolean {
    return this.#context.work.services.has(serviceId) && !this.#done.has(serviceId);
  }

  run(serviceId: string): void {
    const { work, created, createMax, visited } = this.#context;
    if (this.#done.has(serviceId) || created.length >= createMax) {
      work.services.add(serviceId);
      return;
    }
    this.#done.add(serviceId);
    visited.add(serviceId);
    work.services.delete(serviceId);
    work.slots.delete(serviceId);
    if (runServicePass(this.#tx, serviceId, this.#context)) {
      work.services.add(serviceId);
    }
  }

  /** Runs the queued services until a limit is reached. Returns the sidecars among them, which have to run last. */
  runQueued(): string[] {
    const { work } = this.#context;
    const sidecarIds: string[] = [];
    for (const id of work.services) {
      if (this.#isSpent(sidecarIds.length)) {
        break;
      }
      const spec = this.#tx.get('service', id)?.spec;
      if (spec === undefined || !isSidecar(spec)) {
        this.#runIfPending(id);
        continue;
      }
      const target = targetServiceOf(this.#tx, spec);
      if (target !== undefined && !isSidecar(target.spec)) {
        this.#runIfPending(target.id);
      }
      sidecarIds.push(id);
    }
    return sidecarIds;
  }

  #runIfPending(serviceId: string): void {
    if (this.isPending(serviceId)) {
      this.run(serviceId);
    }
  }

  #isSpent(sidecarCount: number): boolean {
    const { created, createMax, taskCount } = this.#context;
    const cost = taskCount + (this.#done.size + sidecarCount) * SERVICE_COST;
    return created.length >= createMax || cost >= createMax * READS_PER_CREATE;
  }
}

/** Reconciles queued slots, and calls `reconcileAll` for services that need a full pass. */
function reconcileDirtySlots(
  tx: WriteTx,
  context: ServiceContext,
  reconcileAll: (serviceId: string) => void,
): void {
  const { work } = context;
  // Each slot may create one task, and each service may search the nodes.
  let budget = context.createMax;
  for (const [serviceId, slots] of work.slots) {
    if (budget <= 0) {
      return;
    }
    work.slots.delete(serviceId);
    if (work.services.has(serviceId)) {
      continue;
    }
    // An update must see all changed slots before it continues, or it would replace a task twice.
    const isUpdating = work.settled.get(serviceId)?.progress !== undefined;
    const batch = [...slots].slice(0, isUpdating ? Infinity : budget);
    budget -= batch.length + 2;
    batch.forEach((slot) => slots.delete(slot));
    if (slots.size > 0) {
      work.slots.set(serviceId, slots);
    }
    context.visited.add(serviceId);
    if (!runSlotPass(tx, serviceId, batch, context)) {
      reconcileAll(serviceId);
    }
  }
}

function allocateNetworks(tx: WriteTx, { work, onProblem }: PassContext): void {
  if (!work.hasNewNetworks) {
    return;
  }
  const networks = tx
    .find('network', 'unallocated')
    .sort((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1));
  for (const network of networks) {
    const error = allocateNetwork(tx, network);
    if (error !== undefined) {
      onProblem({ kind: 'network', id: network.id, message: error.message });
    }
  }
}

/** Removes deleted networks whose last address has been released. */
function releaseNetworks(tx: WriteTx): void {
  for (const network of tx.find('network', 'pendingDelete')) {
    if (tx.countAddresses(network.id) === 0) {
      tx.remove('network', network.id);
    }
  }
}

/**
 * Returns the waiting tasks whose retry is due, oldest first. Postpones those whose service is still queued, because its
 * pass may withdraw them, or find that their VIPs and ports are missing.
 */
function takeWaitingTasks(tx: ReadTx, work: WorkQueue, fullPasses: FullPasses): Task[] {
  const due = [...(work.isRetryDue ? work.waiting : work.postponed)].flatMap(
    (id) => tx.get('task', id) ?? [],
  );
  work.postponed = due.filter(({ serviceId }) => fullPasses.isPending(serviceId)).map(({ id }) => id);
  return due
    .filter(({ serviceId }) => !fullPasses.isPending(serviceId))
    .sort((a, b) => a.createdAtMs - b.createdAtMs || a.slot - b.slot || (a.id < b.id ? -1 : 1));
}

/** Returns the number of tasks that got no address or node. */
function placeTasks(
  tx: WriteTx,
  tasks: readonly Task[],
  { work, allocator, volumes }: ServiceContext,
): number {
  const ready: Task[] = [];
  let unplaced = Math.max(0, tasks.length - PASS_SCHEDULE_MAX);
  for (const { id } of tasks.slice(0, PASS_SCHEDULE_MAX)) {
    const task = tx.get('task', id);
    const service = task === undefined ? undefined : tx.get('service', task.serviceId);
    if (task === undefined || service === undefined || !isPlaceable(task)) {
      continue;
    }
    // Without the VIPs and ports of its revision, a task would look healthy and be unreachable.
    const error = work.unallocated.get(service.id);
    if (error !== undefined && task.status.state === 'new' && task.specVersion === service.specVersion) {
      recordAllocationError(tx, task, error);
      unplaced += 1;
    } else if (task.status.state === 'pending') {
      ready.push(task);
    } else if (allocateTask(tx, service, task, allocator)) {
      recordExpectedPorts(tx, service, task);
      ready.push(tx.get('task', id) ?? task);
    } else {
      unplaced += 1;
    }
  }
  for (const group of groupTasks(tx, ready)) {
    unplaced += scheduleTasks(tx, work.nodes, group, volumes);
  }
  return unplaced;
}

function isPlaceable(task: Task): boolean {
  return isActiveTask(task) && (task.status.state === 'new' || task.status.state === 'pending');
}
