import type { Task } from '@skep/model';
import {
  VolumeIndex,
  adoptTasks,
  allocateNetwork,
  allocateTask,
  groupTasks,
  scheduleTasks,
  type AddressAllocator,
} from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';

import { growServices, turnPlaces, turnService, type ServiceContext } from './turn-service.ts';
import type { WakeTimes } from './wake-times.ts';
import type { WorkList } from './work-list.ts';

/** The maximum number of tasks scheduled per pass. */
const TURN_PLACE_MAX = 4000;

export interface TurnContext {
  /** The maximum number of new tasks per pass, so that a huge service does not starve the others. */
  readonly createMax: number;
  readonly work: WorkList;
  readonly wakeTimes: WakeTimes;
  readonly allocator: AddressAllocator;
  readonly newId: () => string;
  /** Called for each allocation failure. */
  readonly onProblem: (problem: {
    readonly kind: string;
    readonly id: string;
    readonly message: string;
  }) => void;
}

export interface TurnResult {
  /** Services that need another pass immediately. */
  readonly unfinished: readonly string[];
  /** Slots that were deferred to the next pass, by service. */
  readonly leftPlaces: ReadonlyMap<string, Set<number>>;
  /** The number of tasks for which no address or node is available. */
  readonly unplacedCount: number;
}

/**
 * Runs one reconcile pass of all loops in one transaction: allocates networks, reconciles services (orchestrators,
 * restart and update policies, constraint enforcer, reaper), then allocates and schedules tasks. A new task is
 * committed with its addresses and node in the same entry. It does no I/O: all decisions are in the transaction.
 */
export function runTurn(tx: WriteTx, context: TurnContext): TurnResult {
  const { work } = context;
  if (work.isAdoptionDue) {
    work.isAdoptionDue = false;
    adoptTasks(tx);
  }
  allocateNetworks(tx, context);
  const created: Task[] = [];
  const volumes = new VolumeIndex(tx);
  const shared = { ...context, created, volumes };
  const unfinished: string[] = [];
  const look = (serviceId: string): void => {
    if (created.length >= context.createMax || turnService(tx, serviceId, shared)) {
      unfinished.push(serviceId);
    }
  };
  const leftPlaces = lookAtPlaces(tx, shared, look);
  work.services.forEach(look);
  growServices(tx, shared);
  const unplacedCount = placeTasks(tx, tasksToPlace(tx, created, work), shared);
  releaseNetworks(tx);
  return { unfinished, leftPlaces, unplacedCount };
}

/**
 * Reconciles the dirty slots, and calls `reconcileAll` for services that need a full pass. Returns the deferred slots.
 */
function lookAtPlaces(
  tx: WriteTx,
  context: ServiceContext,
  lookAtAll: (serviceId: string) => void,
): Map<string, Set<number>> {
  const left = new Map<string, Set<number>>();
  const { work } = context;
  // Each slot may create one task.
  let room = context.createMax;
  for (const [serviceId, slots] of work.places) {
    if (work.services.has(serviceId)) {
      continue;
    }
    // An update must see all changed slots before it continues, or it would replace a task twice.
    const some = work.rollouts.has(serviceId) ? [...slots] : [...slots].slice(0, room);
    room = Math.max(0, room - some.length);
    if (slots.size > some.length) {
      left.set(serviceId, new Set([...slots].slice(some.length)));
    }
    if (some.length > 0 && !turnPlaces(tx, serviceId, some, context)) {
      left.delete(serviceId);
      lookAtAll(serviceId);
    }
  }
  return left;
}

function allocateNetworks(tx: WriteTx, { work, onProblem }: TurnContext): void {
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
function tasksToPlace(tx: ReadTx, created: readonly Task[], work: WorkList): Task[] {
  const waited: Task[] = [];
  if (work.isRetryDue) {
    for (const id of work.waiting) {
      const task = tx.get('task', id);
      if (task !== undefined) {
        waited.push(task);
      }
    }
    waited.sort((a, b) => a.createdAtMs - b.createdAtMs || a.slot - b.slot || (a.id < b.id ? -1 : 1));
  }
  return [...waited, ...created];
}

/** Returns the number of tasks that got no address or node. */
function placeTasks(
  tx: WriteTx,
  tasks: readonly Task[],
  { work, allocator, volumes }: ServiceContext,
): number {
  const ready: Task[] = [];
  let left = Math.max(0, tasks.length - TURN_PLACE_MAX);
  for (const { id } of tasks.slice(0, TURN_PLACE_MAX)) {
    const task = tx.get('task', id);
    const service = task === undefined ? undefined : tx.get('service', task.serviceId);
    if (task === undefined || service === undefined || !isPlaceable(task)) {
      continue;
    }
    if (task.status.state === 'pending' || allocateTask(tx, service, task, allocator)) {
      ready.push(tx.get('task', id) ?? task);
    } else {
      left += 1;
    }
  }
  for (const group of groupTasks(tx, ready)) {
    left += scheduleTasks(tx, work.nodes, group, volumes);
  }
  return left;
}

function isPlaceable(task: Task): boolean {
  const isWanted = task.desiredState === 'running' || task.desiredState === 'ready';
  return isWanted && (task.status.state === 'new' || task.status.state === 'pending');
}
