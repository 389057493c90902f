import { isRunSkipped, isUpdating, type Service, type Task } from '@skep/model';
import { constraintsOf } from '@skep/model/constraint';
import { completionsOf } from '@skep/model/job-completions';
import { runsInProgress } from '@skep/model/schedule-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { eligibleNodes } from '../../core/rollout/reconcile-global.ts';
import { serviceClaims, concurrentTasks } from '../../core/tasks/claims.ts';
import { unfitCauseOf } from '../../core/tasks/node-fitness.ts';
import { tasksOverNodeLimit } from '../../core/tasks/node-limit.ts';
import { rolloutPolicy } from '../../core/tasks/rollout-policy.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';
import { isAlive, isActive, slotsByNumber } from '../../core/tasks/slot.ts';
import { isTaskCurrent, specChange } from '../../core/tasks/spec-change.ts';
import { allowedNodes } from '../../placement/quota/project-nodes.ts';
import { demandOf, type Demand } from '../../placement/scheduler/demand.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { scheduleGroup, type GroupResult } from '../../placement/scheduler/schedule.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { placeWithVolumes, type PlaceContext } from '../../storage/placing/place.ts';
import { withSidecars } from '../../storage/placing/sidecar-demand.ts';
import { forecastGlobal, type Forecast } from './forecast-global.ts';
import { onePerSlot } from './one-per-slot.ts';

/** Returns the number of sidecars that restart only because a task of `target` is replaced. */
const followerCountOf = (tx: ReadTx, target: Service): number =>
  tx
    .sidecarsOf(target.spec.name)
    .filter((each) => !isUpdating(each) && tx.tasksByService(each.id).some(isActive)).length;

/** Whether the scheduler has tried and failed to place the task. */
function isUnschedulable(task: Task): boolean {
  return task.status.state === 'pending' && task.status.reason?.code.startsWith('sched.') === true;
}

interface ForecastContext {
  readonly nodes: NodeSet;
  readonly index?: VolumeIndex;
}

/** Predicts which tasks a change starts, restarts and stops, using the rules of the reconciler and scheduler. */
export function forecastTasks(
  tx: WriteTx,
  before: Service | undefined,
  after: Service | undefined,
  context: ForecastContext,
): Forecast {
  if (after !== undefined && isRunSkipped(after)) {
    return { started: 0, restarted: 0, stopped: tx.tasksByService(after.id).filter(isActive).length };
  }
  // A change of a scheduled job affects only its later runs.
  if (after?.schedule !== undefined) {
    return { started: 0, restarted: 0, stopped: 0 };
  }
  const forecast = forecastChange(tx, before, after, context);
  const followers = after === undefined ? 0 : followerCountOf(tx, after);
  return { ...forecast, restarted: forecast.restarted * (1 + followers) };
}

function forecastChange(
  tx: WriteTx,
  before: Service | undefined,
  after: Service | undefined,
  { nodes, index = new VolumeIndex(tx) }: ForecastContext,
): Forecast {
  const id = (after ?? before)?.id ?? '';
  nodes.track(tx, id);
  if (after?.spec.mode.type.startsWith('global') === true) {
    return forecastGlobal(tx, before, after, nodes);
  }
  const tasks = onePerSlot(
    tx.tasksByService(id).filter((task) => isActive(task) && isAlive(task)),
    after,
    nodes,
  );
  const placed = tasks.filter((task) => !isUnschedulable(task)).sort((a, b) => a.slot - b.slot);
  // A new run of a job does not count the finished tasks of the previous run.
  const currentSlots =
    after?.jobIteration === before?.jobIteration
      ? Math.max(0, slotCountOf(tx, before) - (tasks.length - placed.length))
      : placed.length;
  const desiredSlots = slotCountOf(tx, after);
  const stopped = Math.max(0, currentSlots - desiredSlots);
  placed.slice(desiredSlots).forEach((task) => nodes.unplace(task.id));
  if (after === undefined) {
    return { started: 0, restarted: 0, stopped };
  }
  const addedSlots = Math.max(0, desiredSlots - currentSlots);
  const misplaced = misplacedTasks(tx, after, placed.slice(0, desiredSlots));
  const old = placed
    .slice(0, desiredSlots)
    .filter((task) => misplaced.has(task.id) || !isTaskCurrent(after, task));
  // A service without tasks is about to get them, from either spec.
  const isAllNew =
    placed.length === 0 && before !== undefined && specChange(before.spec, after.spec) === 'replace';
  const restartsMax = Math.min(currentSlots, desiredSlots, isAllNew ? Number.MAX_SAFE_INTEGER : old.length);
  if (nodes.size === 0) {
    return { started: addedSlots, restarted: restartsMax, stopped };
  }
  const { unplaced, because, untouched } = simulateUpdate({
    nowMs: tx.nowMs,
    nodes,
    index,
    service: after,
    currentSlots,
    addedSlots,
    old,
  });
  return {
    started: addedSlots - unplaced.filter((taskId) => taskId.startsWith(ADDED_PREFIX)).length,
    restarted: restartsMax - untouched,
    stopped,
    ...(unplaced.length === 0 ? {} : { waiting: { tasks: unplaced.length, because } }),
  };
}

/** Returns the IDs of the tasks that violate a placement constraint or the per-node limit. */
function misplacedTasks(tx: ReadTx, after: Service, tasks: readonly Task[]): ReadonlySet<string> {
  const constraints = constraintsOf(after.spec.task.placement);
  const unfit = tasks.filter(
    ({ nodeId }) => nodeId !== undefined && unfitCauseOf(tx.get('node', nodeId), constraints) !== undefined,
  );
  return new Set([...unfit.map(({ id }) => id), ...tasksOverNodeLimit(after, slotsByNumber(tasks))]);
}

/** ID prefixes of simulated tasks: those in added slots, and replacements. */
const ADDED_PREFIX = 'new/';
const REPLACEMENT_PREFIX = 'next/';

/** Each batch scans all nodes, so a longer update is simulated in larger batches. */
const BATCHES_MAX = 50;

interface SimulatedUpdate {
  readonly nowMs: number;
  readonly nodes: NodeSet;
  readonly index: VolumeIndex;
  readonly service: Service;
  readonly currentSlots: number;
  readonly addedSlots: number;
  /** Tasks that will be replaced. */
  readonly old: readonly Task[];
}

/**
 * Simulates the update batch by batch. With stop-first, a replacement may use the resources of its old
 * task. With start-first, they are freed afterwards. An unschedulable replacement blocks later batches; an
 * unschedulable task in an added slot does not.
 */
function simulateUpdate({ nowMs, nodes, index, service, currentSlots, addedSlots, old }: SimulatedUpdate): {
  readonly unplaced: readonly string[];
  readonly because: string;
  /** Old tasks that keep running because the update is blocked. */
  readonly untouched: number;
} {
  const demand = forecastDemandOf(index, service);
  const { parallelism, order } = rolloutPolicy(service);
  const added = Array.from({ length: addedSlots }, (_, at) => `${ADDED_PREFIX}${service.id}/${String(at)}`);
  const slots = new Map([
    ...added.map((id, at) => [id, currentSlots + at + 1] as const),
    ...old.map(({ id, slot }) => [`${REPLACEMENT_PREFIX}${id}`, slot] as const),
  ]);
  let because = '';
  const place = (ids: readonly string[]): readonly string[] => {
    const { unplaced, explanation } =
      serviceClaims(service).length === 0
        ? scheduleGroup(nodes, demand, ids, nowMs)
        : placeSlots({ index, nodes, service, demand, nowMs }, ids, slots);
    because = explanation?.text ?? because;
    return unplaced;
  };
  const replace = (batch: readonly Task[], isStopFirst: boolean): void => {
    if (isStopFirst) {
      batch.forEach(({ id }) => nodes.unplace(id));
    }
    unplaced = place([...batch.map(({ id }) => `${REPLACEMENT_PREFIX}${id}`), ...unplaced]);
    const waiting = new Set(unplaced);
    batch
      .filter(({ id }) => !waiting.has(`${REPLACEMENT_PREFIX}${id}`))
      .forEach(({ id }) => nodes.unplace(id));
  };
  let unplaced = place(added);
  let remaining = old;
  let capacity = parallelism;
  const batchSizeMin = Math.ceil(remaining.length / BATCHES_MAX);
  while (remaining.length > 0 && (parallelism === 0 || capacity > 0)) {
    const count = parallelism === 0 ? remaining.length : Math.max(capacity, batchSizeMin);
    replace(remaining.slice(0, count), order === 'stop-first');
    remaining = remaining.slice(count);
    capacity = parallelism - unplaced.filter((id) => id.startsWith(REPLACEMENT_PREFIX)).length;
  }
  const isHeld = (id: string): boolean => id.startsWith(REPLACEMENT_PREFIX);
  return { unplaced, because, untouched: remaining.length + unplaced.filter(isHeld).length };
}

/** Places tasks that use volumes. Ignores a pending search for a data directory, which is brief. */
function placeSlots(
  context: PlaceContext,
  ids: readonly string[],
  slots: ReadonlyMap<string, number>,
): Omit<GroupResult, 'placed'> {
  const { task: spec } = context.service.spec;
  const failed = ids
    .map((id) => placeWithVolumes(context, { id, spec, slot: slots.get(id) ?? 0 }))
    .filter(
      ({ explanation }) => explanation !== undefined && explanation.reason.code !== 'sched.volumeSearching',
    );
  return { ...failed.at(-1), unplaced: failed.flatMap(({ unplaced }) => unplaced) };
}

/** Returns the number of tasks that a service keeps running. */
function slotCountOf(tx: ReadTx, service: Service | undefined): number {
  if (
    service === undefined ||
    (service.schedule !== undefined && runsInProgress(service.schedule).length === 0)
  ) {
    return 0;
  }
  const { mode } = service.spec;
  switch (mode.type) {
    case 'replicated':
      return mode.replicas;
    case 'replicated-job':
      return Math.min(mode.maxConcurrent, completionsOf(service.spec));
    case 'global':
    case 'global-job':
      return eligibleNodes(service, allowedNodes(tx, service)).length;
  }
}

/** Returns the demand of a replicated service, restricted by the placement rules of its sidecars or the nodes of its target. */
function forecastDemandOf(index: VolumeIndex, service: Service): Demand {
  const { tx } = index;
  const demand = demandOf(tx, service, { spec: service.spec.task });
  const target = targetServiceOf(tx, service.spec);
  if (target !== undefined) {
    const nodeIds = tx
      .tasksByService(target.id)
      .filter(isActive)
      .flatMap(({ nodeId }) => nodeId ?? []);
    const isPlaced = !isUpdating(target) && nodeIds.length >= concurrentTasks(target);
    return isPlaced ? { ...demand, among: (id) => nodeIds.includes(id) } : demand;
  }
  // The forecast of each sidecar accounts for its reservations and volumes.
  const sidecars = tx.sidecarsOf(service.spec.name).map(({ id, specVersion, spec: { task } }) => {
    const spec = { ...task, resources: {}, container: { ...task.container, mounts: [] } };
    return { serviceId: id, specVersion, slot: 1, spec };
  });
  return withSidecars(index, demand, sidecars);
}
