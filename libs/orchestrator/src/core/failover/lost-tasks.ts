import {
  failoverSettingsOf,
  hasReleaseFailed,
  isLostTask,
  isNodeLocal,
  isRollbackRollout,
  isServingTask,
  isStatusStale,
  isSuspended,
  slotOrNodeOf,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import { constraintsOf } from '@skep/model/constraint';
import { runsInProgress } from '@skep/model/schedule-labels';
import type { ReadTx } from '@skep/store';

import { fallbackOf, isLastGoodTask } from '../revisions/revisions.ts';
import {
  SERVICE,
  emptyPlan,
  wakeAt,
  type ReconcileInput,
  type TaskPlan,
  type TaskSet,
} from '../slots/task-plan.ts';
import { exclusiveClaims, serviceClaims } from '../tasks/claims.ts';
import { unfitCauseOf, unfitReason } from '../tasks/node-fitness.ts';
import { nameOfNode } from '../tasks/node-name.ts';
import { isProven } from '../tasks/proof.ts';
import { hasSucceeded } from '../tasks/restart-policy.ts';
import { rolloutPolicy } from '../tasks/rollout-policy.ts';
import {
  byNewest,
  isActive,
  isAlive,
  isAvailable,
  isNodeReachable,
  isRunning,
  mayBeRunning,
  slotName,
} from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { runsAtMostOnce } from './start-gates.ts';

/** A running replacement is drained only after the node has been back this long, in case it disappears again. */
const STABLE_MS = 3_000;
/** How long a returned node has to report a task. */
const REPORT_TIMEOUT_MS = 30_000;

type LostInput = Pick<ReconcileInput, 'service' | 'tasks' | 'nowMs' | 'eviction'>;

/** A lost task, with the other tasks of its slot and job run. */
interface Contest {
  readonly task: Task;
  readonly node: Node;
  /** The active tasks, and the other attempts since the lost one. */
  readonly rivals: readonly Task[];
}

/** A number is the time at which to decide again. */
type Verdict = 'adopt' | 'stop' | 'wait' | number;

/**
 * Decides what becomes of the lost tasks of a service, or of some of its slots: each is adopted, is stopped for good, or
 * waits for its node. Apply this plan before the slots are reconciled.
 */
export function planLostTasks(
  tx: ReadTx,
  input: Omit<LostInput, keyof TaskSet>,
  sets: readonly TaskSet[],
): TaskPlan {
  const plan = emptyPlan();
  const keyOf = (task: Task): string => `${slotOrNodeOf(task)}/${String(task.jobIteration)}`;
  for (const { service, tasks: all } of sets) {
    Map.groupBy(all, keyOf).forEach((tasks) => planSlot(tx, { ...input, service, tasks }, plan));
  }
  return plan;
}

/** A replacement can be lost too. The oldest task takes precedence, because it has the original placement. */
function planSlot(tx: ReadTx, input: LostInput, plan: TaskPlan): void {
  const { service, tasks } = input;
  for (const task of tasks.filter(isLostTask).sort(byNewest).reverse()) {
    const node = tx.get('node', task.nodeId ?? '');
    const rivals = tasks.filter((other) => other !== task && (isActive(other) || isSuccessor(other, task)));
    const verdict = node === undefined ? 'stop' : verdictOf(tx, { task, node, rivals }, input);
    if (verdict === 'adopt' && node !== undefined) {
      adopt({ task, node, rivals }, service, plan);
      // The other lost tasks are judged against the new incumbent.
      if (rivals.some(isLostTask)) {
        wakeAt(plan, SERVICE, input.nowMs);
      }
      return;
    }
    if (verdict === 'stop') {
      const isInterrupted = isSuspended(service) && isAlive(task);
      plan.stop.push({ taskId: task.id, desiredState: 'shutdown', isInterrupted });
    } else if (node?.status.state !== 'ready' && !isStatusStale(task.status)) {
      // The node has reported the task and is gone again.
      plan.explain.push({ taskId: task.id, reason: unfitReason('down', node, service) });
    }
    if (typeof verdict === 'number') {
      wakeAt(plan, SERVICE, verdict);
    }
  }
}

function verdictOf(tx: ReadTx, contest: Contest, input: LostInput): Verdict {
  const { task, node, rivals } = contest;
  const { service, nowMs } = input;
  if (isObsolete(task, input) || isSuperseded(tx, contest, service)) {
    return 'stop';
  }
  if (!isAlive(task)) {
    // A job that has completed in the meantime need not run again, unless it was updated.
    const isUpdate = (other: Task): boolean =>
      isActive(other) && isTaskCurrent(service, other) && !isTaskCurrent(service, task);
    const isNeeded = rivals.some((other) => isServingTask(other) || isUpdate(other));
    return hasSucceeded(service, task) && !isNeeded ? 'adopt' : 'stop';
  }
  const windowEndMs = (task.lostAtMs ?? 0) + failoverSettingsOf(tx.cluster()).adoptionWindowMs;
  if (node.status.state === 'ready') {
    return verdictAfterReturn(tx, contest, { ...input, windowEndMs });
  }
  // A scheduled run cannot end while it has a lost task.
  if (service.schedule !== undefined && !runsAtMostOnce(tx, service)) {
    return nowMs >= windowEndMs ? 'stop' : windowEndMs;
  }
  return 'wait';
}

function verdictAfterReturn(
  tx: ReadTx,
  contest: Contest,
  { service, nowMs, windowEndMs }: LostInput & { readonly windowEndMs: number },
): Verdict {
  const { task, node, rivals } = contest;
  const { sinceMs = nowMs } = node.status;
  // The time repair ignores up to a minute of skew, which is too long to keep a task without traffic.
  const isBackFor = (durationMs: number): boolean =>
    nowMs >= sinceMs + durationMs || nowMs < sinceMs - durationMs;

  if (isStatusStale(task.status) && !isBackFor(REPORT_TIMEOUT_MS)) {
    return sinceMs + REPORT_TIMEOUT_MS;
  }
  // A task that its node has not confirmed may have ended with a reboot, so it displaces no replacement.
  const displaces = !isStatusStale(task.status) && isRunning(task) && canStay(contest, service);
  const serving = rivals.filter((other) => isActive(other) && isAvailable(other));
  if (serving.length === 0) {
    return displaces || !rivals.some((other) => isInTheWay(tx, other, task)) ? 'adopt' : 'wait';
  }
  if (
    displaces &&
    sinceMs < windowEndMs &&
    isAvailable(task) &&
    serving.every((other) => isSuccessor(other, task))
  ) {
    return isBackFor(STABLE_MS) ? 'adopt' : sinceMs + STABLE_MS;
  }
  return awaitsProof(task, serving, service) ? 'wait' : 'stop';
}

/** Whether a rival is starting, or is stopping while the lost task has yet to start. */
const isInTheWay = (tx: ReadTx, rival: Task, task: Task): boolean =>
  isActive(rival)
    ? isStarting(rival)
    : !isRunning(task) &&
      isAlive(rival) &&
      !isLostTask(rival) &&
      isNodeReachable(tx.get('node', rival.nodeId ?? ''));

/** As in any start-first handover, a task of the last good revision yields to a candidate only when that is proven. */
const awaitsProof = (task: Task, serving: readonly Task[], service: Service): boolean =>
  isAvailable(task) &&
  isLastGoodTask(service, task) &&
  rolloutPolicy(service).order === 'start-first' &&
  serving.every((other) => other.specVersion === service.specVersion && !isProven(service, other));

/** Whether an adoption would last. An update, a drain or a constraint would replace the task again at once. */
function canStay({ task, node, rivals }: Contest, service: Service): boolean {
  // A rollback has a new version, but it keeps the earlier tasks of its spec.
  const isUpdated =
    (isRollbackRollout(service) && isTaskCurrent(service, task)) ||
    [task, ...rivals.filter(isStarting)].some(({ specVersion }) => specVersion === service.specVersion);
  const revision = (hasReleaseFailed(service) || !isUpdated ? fallbackOf(service) : undefined) ?? service;
  return isTaskCurrent(revision, task) && isFitFor(node, revision);
}

const isFitFor = (node: Node, { spec }: Service): boolean =>
  unfitCauseOf(node, constraintsOf(spec.task.placement)) === undefined;

const isStarting = (task: Task): boolean => isActive(task) && mayBeRunning(task);

const isSuccessor = (other: Task, lost: Task): boolean => byNewest(other, lost) < 0;

/** Whether the task would have been stopped on a healthy node too. */
function isObsolete(task: Task, { service, eviction }: LostInput): boolean {
  const runs =
    service.schedule === undefined
      ? [service.jobIteration ?? 0]
      : runsInProgress(service.schedule).map(({ number }) => number);
  return (
    service.pendingDelete === true ||
    isSuspended(service) ||
    !runs.includes(task.jobIteration ?? 0) ||
    eviction?.(task) !== undefined
  );
}

/** Whether a replacement has done the task's work, or has taken over its data after a volume failover. */
function isSuperseded(tx: ReadTx, { task, rivals }: Contest, service: Service): boolean {
  // An update prepares its replacement alongside the old task. That alone does not touch a network volume.
  const mayHaveStarted = ({ desiredState, status }: Task): boolean =>
    desiredState !== 'ready' && status.state !== 'rejected' && !runsAtMostOnce(tx, service);
  const ownsData = (other: Task): boolean =>
    serviceClaims(service).some(isNodeLocal) ||
    (exclusiveClaims(service).length > 0 && mayHaveStarted(other));
  return rivals.some(
    (other) =>
      hasSucceeded(service, other) ||
      (ownsData(other) && isSuccessor(other, task) && (other.nodeId ?? task.nodeId) !== task.nodeId),
  );
}

/** The task returns to its seat. Another lost task, which may run, gives way only to one that runs and can stay. */
function adopt(contest: Contest, service: Service, plan: TaskPlan): void {
  const { task, node, rivals } = contest;
  const name = nameOfNode(node);
  const isSecure = !isAlive(task) || (isRunning(task) && canStay(contest, service));
  const isDisplaced = (rival: Task): boolean =>
    (rival.isChallenger === task.isChallenger || !isAlive(task)) &&
    (isSecure || !isLostTask(rival) || !isAlive(rival));
  for (const rival of rivals.filter(isDisplaced)) {
    const reason = isAlive(rival) ? { code: 'node.returned', params: { node: name } } : undefined;
    plan.stop.push({ taskId: rival.id, desiredState: 'remove', reason });
  }
  plan.adopt.push(task.id);
  plan.events.push({
    action: 'task.adopted',
    severity: 'info',
    taskId: task.id,
    message: `${slotName(task)}: kept on ${name}, which has returned`,
    attributes: { service: task.serviceName, slot: String(task.slot), node: name },
  });
}
