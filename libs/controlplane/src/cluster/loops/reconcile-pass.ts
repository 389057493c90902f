import { isSidecar, type Task } from '@skep/model';
import {
  VolumeIndex,
  adoptTasks,
  allocateNetwork,
  allocateTask,
  groupTasks,
  reconcileIngressSubnets,
  recordAllocationError,
  scheduleTasks,
} from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';

import type { PassContext } from './pass-context.ts';
import { continueScaleUps, runSlotPass, runServicePass, type ServiceContext } from './service-pass.ts';
import type { WorkQueue } from './work-queue.ts';

/** The maximum number of tasks scheduled per pass. */
const PASS_SCHEDULE_MAX = 4000;

export interface PassResult {
  /** Services that need another pass immediately. */
  readonly unfinished: readonly string[];
  /** Slots that were deferred to the next pass, by service. */
  readonly deferredSlots: ReadonlyMap<string, Set<number>>;
  /** The number of tasks for which no address or node is available. */
  readonly unplacedCount: number;
}

/**
 * Runs one reconcile pass of all loops in one transaction: allocates networks, reconciles services (orchestrators,
 * restart and update policies, constraint enforcer, reaper), then allocates and schedules tasks. A new task is
 * committed with its addresses and node in the same entry. It does no I/O: all decisions are in the transaction.
 */
export function runPass(tx: WriteTx, context: PassContext): PassResult {
  const { work } = context;
  if (work.isAdoptionDue) {
    work.isAdoptionDue = false;
    adoptTasks(tx);
  }
  allocateNetworks(tx, context);
  if (work.isRetryDue) {
    work.unallocated.forEach((_error, id) => work.services.add(id));
  }
  const created: Task[] = [];
  const volumes = new VolumeIndex(tx);
  const shared = { ...context, created, volumes };
  const unfinished: string[] = [];
  const reconcile = (serviceId: string): void => {
    if (created.length >= context.createMax || runServicePass(tx, serviceId, shared)) {
      unfinished.push(serviceId);
    }
  };
  const deferredSlots = reconcileDirtySlots(tx, shared, reconcile);
  for (const id of work.services) {
    if (!isSidecarId(tx, id)) {
      reconcile(id);
    }
  }
  const sidecarIds = sidecarsToReconcile(tx, work);
  continueScaleUps(tx, shared);
  sidecarIds.forEach(reconcile);
  const unplacedCount = placeTasks(tx, tasksToPlace(tx, created, work), shared);
  releaseNetworks(tx);
  reconcileIngressSubnets(tx);
  return { unfinished, deferredSlots, unplacedCount };
}

function isSidecarId(tx: ReadTx, id: string): boolean {
  const service = tx.get('service', id);
  return service !== undefined && isSidecar(service.spec);
}

/** Returns the queued sidecars and those of queued targets. They follow their targets in the same transaction. */
function sidecarsToReconcile(tx: ReadTx, work: WorkQueue): Set<string> {
  const sidecars = [...work.services, ...work.slots.keys(), ...work.growth.keys()]
    .flatMap((id) => tx.get('service', id) ?? [])
    .flatMap((service) => (isSidecar(service.spec) ? [service] : tx.sidecarsOf(service.spec.name)));
  return new Set(sidecars.map(({ id }) => id));
}

/**
 * Reconciles the dirty slots, and calls `reconcileAll` for services that need a full pass. Returns the deferred slots.
 */
function reconcileDirtySlots(
  tx: WriteTx,
  context: ServiceContext,
  reconcileAll: (serviceId: string) => void,
): Map<string, Set<number>> {
  const deferred = new Map<string, Set<number>>();
  const { work } = context;
  // Each slot may create one task.
  let budget = context.createMax;
  for (const [serviceId, slots] of work.slots) {
    if (work.services.has(serviceId)) {
      continue;
    }
    // An update must see all changed slots before it continues, or it would replace a task twice.
    const batch = work.rollouts.has(serviceId) ? [...slots] : [...slots].slice(0, budget);
    budget = Math.max(0, budget - batch.length);
    if (slots.size > batch.length) {
      deferred.set(serviceId, new Set([...slots].slice(batch.length)));
    }
    if (batch.length > 0 && !runSlotPass(tx, serviceId, batch, context)) {
      deferred.delete(serviceId);
      reconcileAll(serviceId);
    }
  }
  return deferred;
}

function allocateNetworks(tx: WriteTx, { work, onProblem }: PassContext): void {
  if (!work.hasNewNetworks) {
    return;
  }
  const networks = tx.list('network').sort((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1));
  for (const network of networks) {
    const error = allocateNetwork(tx, network);
    if (error !== undefined) {
      onProblem({ kind: 'network', id: network.id, message: error.message });
    }
  }
}

/** Removes deleted networks whose last address has been released. */
function releaseNetworks(tx: WriteTx): void {
  for (const network of tx.list('network')) {
    if (network.pendingDelete === true && tx.countAddresses(network.id) === 0) {
      tx.remove('network', network.id);
    }
  }
}

/** Returns the new tasks and, if a retry is due, the pending ones, oldest first. */
function tasksToPlace(tx: ReadTx, created: readonly Task[], work: WorkQueue): Task[] {
  const pending: Task[] = [];
  if (work.isRetryDue) {
    for (const id of work.waiting) {
      const task = tx.get('task', id);
      if (task !== undefined) {
        pending.push(task);
      }
    }
    pending.sort((a, b) => a.createdAtMs - b.createdAtMs || a.slot - b.slot || (a.id < b.id ? -1 : 1));
  }
  return [...pending, ...created];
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
    } else if (task.status.state === 'pending' || allocateTask(tx, service, task, allocator)) {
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
  const isActive = task.desiredState === 'running' || task.desiredState === 'ready';
  return isActive && (task.status.state === 'new' || task.status.state === 'pending');
}
