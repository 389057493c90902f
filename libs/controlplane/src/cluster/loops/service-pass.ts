import {
  isLostTask,
  isRunSkipped,
  isSidecar,
  isSuspended,
  slotOrNodeOf,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import {
  ROLLOUT,
  SERVICE,
  allocateService,
  applyTaskPlan,
  blockingDependency,
  continueScaleUp,
  dependencyHold,
  evictionOf,
  followTargets,
  handoverWakeAtMs,
  hasRunningDependents,
  isMigration,
  isOnCrowdedNode,
  planLostTasks,
  quotaNodesOf,
  reapService,
  reapTasks,
  reconcileService,
  reconcileSlots,
  recordWait,
  removeServiceIfEmpty,
  runPreStart,
  runSchedule,
  seatedSetsOf,
  serviceNameOfGroup,
  serviceStayReason,
  settleHandover,
  settledStateOf,
  sidecarEvictionOf,
  startGate,
  startedTaskOf,
  superviseSteps,
  syncAwaitedSidecars,
  syncDefaultOrder,
  syncFoundData,
  syncSidecarFields,
  targetTasksOf,
  type ReconcileInput,
  type TaskPlan,
  type VolumeIndex,
} from '@skep/orchestrator';
import { applyRuling } from '@skep/orchestrator/features/rollouts/apply-ruling';
import type { WriteTx } from '@skep/store';

import type { PassContext } from './pass-context.ts';
import { slotKey } from './work-queue.ts';

/** Any change in its project can release the quota that a global service waits for. */
const QUOTA_RETRY_MS = 5000;

export interface ServiceContext extends PassContext {
  readonly created: Task[];
  readonly volumes: VolumeIndex;
  /** The services that this pass has reconciled, in full or in part. */
  readonly visited: Set<string>;
  /** The number of tasks that the full passes have read or stopped. */
  taskCount: number;
}

/** Reconciles a service in full. Returns true if it needs another pass immediately. */
export function runServicePass(tx: WriteTx, serviceId: string, context: ServiceContext): boolean {
  const { work, wakeTimes } = context;
  const knownError = work.unallocated.get(serviceId);
  work.unallocated.delete(serviceId);
  const stored = tx.get('service', serviceId);
  if (stored === undefined) {
    wakeTimes.set(serviceId, runWithoutService(tx, serviceId, context));
    work.recordServicePass(serviceId);
    return false;
  }
  const synced = syncSidecarFields(tx, syncFoundData(tx, stored, context.volumes));
  const routed = syncDefaultOrder(tx, settleHandover(tx, synced));
  const { service, error } = allocateService(tx, routed, context.allocator);
  if (error !== undefined) {
    work.unallocated.set(serviceId, error);
    if (error.message !== knownError?.message) {
      context.onProblem({ kind: 'service', id: serviceId, message: error.message });
    }
  }
  // This pass places waiting tasks even if the schedule ends it early, so the allocation comes first.
  const schedule = runSchedule(tx, service);
  if (schedule.mustCommit) {
    return true;
  }
  const input = inputOf(tx, service, context);
  const read = (): readonly Task[] => tx.tasksByService(serviceId);
  const { tasks, wakeAtMs: settleAtMs } = settleLostTasks(tx, input, read, context);
  const wait = blockingDependency(tx, service, tx.nowMs);
  recordWait(tx, service, wait);
  const hold = runPreStart(tx, service, wait && dependencyHold(tx, wait), context);
  const targets = targetTasksOf(tx, service);
  let quotaRetryAtMs: number | undefined;
  const nodes = (): readonly Node[] => {
    const allowed = quotaNodesOf(tx, service);
    quotaRetryAtMs = allowed.shortage && tx.nowMs + QUOTA_RETRY_MS;
    return allowed.nodes;
  };
  const held = tx.get('service', serviceId) ?? service;
  const plan = reconcileService({
    ...input,
    targets,
    tasks,
    service: held,
    hold,
    hasRunningDependents: () => hasRunningDependents(tx, service, tx.nowMs),
    nodes,
    createMax: context.createMax - context.created.length,
  });
  if (plan.ruling !== undefined) {
    applyRuling(tx, held, plan.ruling);
    work.recordServicePass(serviceId);
    return true;
  }
  context.created.push(...applyTaskPlan(tx, service, plan, context.newId));
  if (targets !== undefined) {
    syncAwaitedSidecars(tx, service, targets);
  }
  const current = tx.get('service', serviceId);
  const isIdle = plan.create.length + plan.stop.length + plan.start.length + plan.lose.length === 0;
  const remaining = isIdle ? tasks : read();
  const reapAtMs = reapTasks(tx, remaining, current);
  removeServiceIfEmpty(tx, current);
  context.taskCount += remaining.length + plan.stop.length;
  const isWaiting = [error, hold, quotaRetryAtMs].some((cause) => cause !== undefined);
  const settled = isWaiting
    ? undefined
    : settledStateOf(service, plan, () => startedTaskOf(service, remaining));
  work.recordServicePass(serviceId, settled, plan.growth);
  const serviceAtMs = earliest(handoverWakeAtMs(service, tx.nowMs), quotaRetryAtMs, schedule.wakeAtMs);
  const historyAtMs = earliest(settleAtMs, reapAtMs);
  if (settled === undefined) {
    wakeTimes.set(serviceId, earliest(serviceAtMs, historyAtMs, firstWakeOf(plan)));
    return plan.hasMore === true;
  }
  setSlotTimers(serviceId, plan, { tasks: remaining, historyAtMs }, context);
  wakeTimes.set(serviceId, earliest(serviceAtMs, plan.wakes.get(SERVICE)));
  return false;
}

const firstWakeOf = ({ wakes }: TaskPlan): number | undefined =>
  wakes.size === 0 ? undefined : [...wakes.values()].reduce((a, b) => Math.min(a, b));

/** Each slot of a settled service has its own timer. Otherwise each restart delay would end in another full pass. */
function setSlotTimers(
  serviceId: string,
  { wakes }: TaskPlan,
  { tasks, historyAtMs }: { readonly tasks: readonly Task[]; readonly historyAtMs: number | undefined },
  { wakeTimes }: ServiceContext,
): void {
  wakes.forEach((atMs, key) => key !== SERVICE && wakeTimes.set(slotKey(serviceId, key), atMs));
  for (const key of historyAtMs === undefined ? [] : tasks.filter(isLeaving).map(slotOrNodeOf)) {
    wakeTimes.set(slotKey(serviceId, key), earliest(historyAtMs, wakes.get(key)));
  }
}

/** Whether a task waits for its adoption or its deletion. */
const isLeaving = (task: Task): boolean => isLostTask(task) || task.desiredState === 'remove';

/** Creates the next slots of settled services that are scaling up, within the limit of this pass. */
export function continueScaleUps(tx: WriteTx, context: ServiceContext): void {
  const { work, created } = context;
  for (const [serviceId, growth] of work.growth) {
    // A full pass that is still queued will replace this scale-up.
    if (work.services.has(serviceId)) {
      continue;
    }
    const service = tx.get('service', serviceId);
    const createMax = context.createMax - created.length;
    if (createMax <= 0) {
      return;
    }
    if (service === undefined || isSuspended(service) || isRunSkipped(service)) {
      work.recordGrowth(serviceId);
      continue;
    }
    const plan = continueScaleUp(
      {
        service,
        tasksOf: (slot) => tx.tasksBySlot(serviceId, slot),
        node: (id) => tx.get('node', id),
        nowMs: tx.nowMs,
        createMax,
      },
      growth,
    );
    created.push(...applyTaskPlan(tx, service, plan, context.newId));
    work.recordGrowth(serviceId, plan);
    context.visited.add(serviceId);
  }
}

/**
 * Reconciles individual slots of a settled service. Returns false if the service needs a full pass.
 */
export function runSlotPass(
  tx: WriteTx,
  serviceId: string,
  queued: readonly string[],
  context: ServiceContext,
): boolean {
  const slots = queued.filter((slot) => slot !== ROLLOUT);
  const service = tx.get('service', serviceId);
  if (service === undefined || isSuspended(service) || isRunSkipped(service)) {
    return false;
  }
  const progress = context.work.settled.get(serviceId)?.progress;
  const input = inputOf(tx, service, context);
  const settled = new Map(
    slots.map((slot) => [slot, settleLostTasks(tx, input, () => tx.tasksBySlot(serviceId, slot), context)]),
  );
  const tasksOf = (slot: string): readonly Task[] => settled.get(slot)?.tasks ?? [];
  const plan = isOnCrowdedNode(tx, service, slots.flatMap(tasksOf))
    ? undefined
    : reconcileSlots({ ...input, tasksOf }, slots, progress);
  if (plan === undefined) {
    return false;
  }
  context.created.push(...applyTaskPlan(tx, service, plan, context.newId));
  for (const slot of slots) {
    const reapAtMs = reapTasks(tx, tx.tasksBySlot(serviceId, slot), service);
    context.wakeTimes.set(
      slotKey(serviceId, slot),
      earliest(plan.wakes.get(slot), settled.get(slot)?.wakeAtMs, reapAtMs),
    );
  }
  if (progress !== undefined) {
    context.wakeTimes.set(slotKey(serviceId, ROLLOUT), plan.wakes.get(ROLLOUT));
  }
  removeServiceIfEmpty(tx, service);
  return true;
}

function inputOf(tx: WriteTx, service: Service, context: ServiceContext): Omit<ReconcileInput, 'tasks'> {
  let isAwaited: boolean | undefined;
  const hasSidecars = tx.sidecarsOf(service.spec.name).length > 0;
  return {
    service,
    eviction: (task) =>
      evictionOf(context.volumes, service, task) ??
      (hasSidecars ? sidecarEvictionOf(context.volumes, task) : undefined),
    watchedMs: ({ id }) => context.work.watch(id, context.monotonicMs),
    canMove: () => serviceStayReason(tx, service) === undefined,
    isAwaited: () => (isAwaited ??= isMigration(tx, service)),
    isOnlyAddressWaiter: () =>
      [...context.work.waiting]
        .flatMap((id) => tx.get('task', id) ?? [])
        .every(
          (task) =>
            task.status.state !== 'new' || (task.serviceId === service.id && task.desiredState === 'ready'),
        ),
    startBlocker: startGate(tx, service),
    node: (id) => tx.get('node', id),
    nowMs: tx.nowMs,
    createMax: context.createMax,
  };
}

/** Adopts or stops lost tasks, and the tasks of a sidecar whose target has stopped. Returns the resulting tasks, and when to check again. */
function settleLostTasks(
  tx: WriteTx,
  input: Omit<ReconcileInput, 'tasks'>,
  read: () => readonly Task[],
  { newId }: ServiceContext,
): { readonly tasks: readonly Task[]; readonly wakeAtMs?: number | undefined } {
  const tasks = read();
  const isFollower = isSidecar(input.service.spec);
  if (!isFollower && !tasks.some(isLostTask)) {
    return { tasks };
  }
  const plan = isFollower
    ? followTargets(tx, tasks)
    : planLostTasks(tx, input, seatedSetsOf(input.service, tasks));
  applyTaskPlan(tx, input.service, plan, newId);
  return { tasks: read(), wakeAtMs: plan.wakes.get(SERVICE) };
}

function earliest(...timesMs: readonly (number | undefined)[]): number | undefined {
  const times = timesMs.filter((timeMs) => timeMs !== undefined);
  return times.length === 0 ? undefined : Math.min(...times);
}

/** Handles the tasks that are queued under an ID that no service has. Returns when to check again. */
function runWithoutService(tx: WriteTx, id: string, { work, volumes }: ServiceContext): number | undefined {
  const name = serviceNameOfGroup(id);
  if (name === undefined) {
    // A task of `swarm run` is queued under its own ID, and has its own controller.
    return tx.get('task', id)?.oneOff === undefined ? dropTasks(tx, id) : undefined;
  }
  superviseSteps(tx, name, volumes);
  const service = tx.byName('service', name);
  if (service !== undefined) {
    work.services.add(service.id);
  }
  return undefined;
}

/** Removes the tasks of a deleted service. Returns when to check again. */
function dropTasks(tx: WriteTx, serviceId: string): number | undefined {
  for (const task of tx.tasksByService(serviceId)) {
    if (task.desiredState !== 'remove') {
      tx.patch('task', task.id, { desiredState: 'remove', lostAtMs: undefined });
    }
  }
  return reapService(tx, serviceId, undefined);
}
