import type { ServiceView } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { ErrorCode } from '@skep/kernel';
import {
  CRASH_LOOP_COUNT_FAILED,
  effectiveRestartPolicy,
  hasExited,
  isTerminalState,
  isUpdating,
  isRunSkipped,
  isJobMode,
  type Task,
} from '@skep/model';
import {
  explainReason,
  isOfCurrentRun,
  mayComplete,
  pausedBy,
  recordedCause,
  rolloutState,
  type Reader,
} from '@skep/reasons';

import { activeStageOf, taskRoleOf } from '@skep/model/staged-update';
import { formatStage } from '../terminal/stage-text.ts';
import { formatStopped } from '../terminal/stopped-text.ts';
import {
  describeTask,
  findUpdateFailure,
  findExhaustedSlots,
  findCrashLoops,
  groupBySlot,
  findStalledTask,
  type SlotLoop,
} from './slot-problems.ts';

/** The service as the change returned it, which is the state to wait for. */
export type ServiceTarget = Pick<
  ServiceView,
  'id' | 'spec' | 'specVersion' | 'updateStatus' | 'schedule' | 'stopped' | 'deploymentId'
>;

export interface ServiceSnapshot {
  readonly view: ServiceView;
  /** The service's tasks, including terminated ones. */
  readonly tasks: readonly Task[];
  /** Nodes that are down, whose task status may be stale. */
  readonly downNodeIds: ReadonlySet<string>;
  readonly nowMs: number;
  readonly reader: Reader;
}

/** The convergence state of a service. `text` is its progress in one line, and `task` holds it up. */
export type Convergence =
  /** `blocked` describes a failed dependency. */
  | {
      readonly state: 'waiting';
      readonly text: string;
      readonly task?: Task;
      readonly blocked?: string;
    }
  /** `hasCrashed` marks a recent crash loop, after which the service must be stable for longer. */
  | { readonly state: 'converged'; readonly text: string; readonly hasCrashed: boolean }
  | {
      readonly state: 'failed';
      readonly text: string;
      readonly code: ErrorCode;
      readonly reason: string;
      readonly task?: Task;
    };

export function evaluateConvergence(target: ServiceTarget, observed: ServiceSnapshot): Convergence {
  const snapshot = withoutSpares({
    ...observed,
    tasks: observed.tasks.filter((task) => isOfCurrentRun(observed.view, task)),
  });
  const { view, tasks, nowMs } = snapshot;
  const text = formatProgress(view) + formatPreparing(snapshot);
  const fail = (code: ErrorCode, reason: string, task?: Task): Convergence =>
    defined({ state: 'failed', text, code, reason, task });
  if (view.pendingDelete === true) {
    return fail('not_found', 'removed while waiting');
  }
  if (view.stopped !== undefined) {
    return fail('failed_precondition', formatStopped(view));
  }
  const loops = findCrashLoops(tasks, nowMs);
  const [looping] = loops;
  const task = looping?.task ?? findStalledTask(tasks);
  const cause = findUpdateFailure(tasks, target.specVersion) ?? task;
  const changed = evaluateUpdate(target, snapshot);
  if (changed !== undefined) {
    return changed === 'waiting' ? waiting(text, cause) : fail(changed.code, changed.reason, cause);
  }
  if (view.waitingFor !== undefined) {
    const headline = view.why?.headline ?? `waiting for ${view.waitingFor.service}`;
    return view.waitingFor.failure === undefined
      ? waiting(`${text}  (${headline})`, task)
      : { state: 'waiting', text, blocked: headline };
  }
  if (isRunSkipped(view) || isDone(snapshot)) {
    return { state: 'converged', text, hasCrashed: looping !== undefined };
  }
  const failure = finalFailure(snapshot, loops);
  return failure === undefined
    ? waiting(text, task)
    : fail('failed_precondition', failure.reason, failure.task);
}

/** The old tasks that are kept for a rollback get no traffic, so they are not replicas. */
function withoutSpares(snapshot: ServiceSnapshot): ServiceSnapshot {
  const { view, downNodeIds } = snapshot;
  const tasks = snapshot.tasks.filter(
    (task) => taskRoleOf(view, task) !== 'spare' || task.desiredState !== 'running',
  );
  if (tasks.length === snapshot.tasks.length) {
    return snapshot;
  }
  const running = tasks.filter(
    ({ status, nodeId }) => status.state === 'running' && !downNodeIds.has(nodeId ?? ''),
  ).length;
  return { ...snapshot, tasks, view: { ...view, tasks: { ...view.tasks, running } } };
}

/** Returns a slot for which waiting longer is pointless. */
function finalFailure(
  { view, tasks, reader }: ServiceSnapshot,
  loops: readonly SlotLoop[],
): { readonly task: Task; readonly reason: string } | undefined {
  if (view.updateStatus?.state === 'updating') {
    return undefined;
  }
  const task = findExhaustedSlot(view, tasks);
  if (task !== undefined) {
    const { condition } = effectiveRestartPolicy(view.spec.task.restart);
    const { headline } = explainReason({ code: 'run.left', params: { condition } }, reader);
    const cause = view.why?.headline ?? describeTask(task);
    return { task, reason: task.status.reason?.code === 'run.maxattempts' ? cause : `${headline} ${cause}` };
  }
  // After a drain, a move or the loss of a node, the next task inherits the count but has not had its attempt yet.
  const looping = loops.find(({ task: last }) => hasExited(last) || !isTerminalState(last.status.state));
  if (looping === undefined || looping.loop.count < CRASH_LOOP_COUNT_FAILED) {
    return undefined;
  }
  const hint =
    looping.loop.exitCode === 0
      ? ' If it is meant to run once, set restart: "no" (--restart-condition none).'
      : '';
  return { task: looping.task, reason: (view.why?.headline ?? describeTask(looping.task)) + hint };
}

function waiting(text: string, task: Task | undefined): Convergence {
  return defined({ state: 'waiting', text, task });
}

/** Detects a change that was superseded, paused or rolled back. */
function evaluateUpdate(
  target: ServiceTarget,
  { view, reader }: ServiceSnapshot,
): { readonly code: ErrorCode; readonly reason: string } | 'waiting' | undefined {
  const state = view.updateStatus?.state;
  const by = pausedBy(view);
  const stopped = (code: string) => {
    // A more urgent problem, such as an outage, replaces the outcome of the update in `why`.
    const outcome = { code, params: { by }, cause: recordedCause(view) };
    const parts = [view.why?.code === code ? [] : explainReason(outcome, reader), view.why ?? []].flat();
    return { code: 'failed_precondition', reason: parts.map(({ headline }) => headline).join(' ') } as const;
  };
  const isReplaced = view.specVersion > target.specVersion;
  const wasPaused = target.updateStatus?.state === state && !isReplaced;
  if ((state === 'paused' || state === 'rollback_paused') && !wasPaused) {
    return stopped(
      rolloutState(view) === 'paused' || by !== undefined ? 'service.paused' : 'service.rollbackPaused',
    );
  }
  if (state === 'rollback_started') {
    return 'waiting';
  }
  if (isReplaced && state === 'rollback_completed') {
    return stopped('service.rolledBack');
  }
  return isReplaced || JSON.stringify(view.spec.mode) !== JSON.stringify(target.spec.mode)
    ? { code: 'version_conflict', reason: 'superseded by another update' }
    : undefined;
}

/** The old tasks still run while their replacements are prepared, so the task counts show no progress. */
function formatPreparing({ view, tasks }: ServiceSnapshot): string {
  const count = tasks.filter(
    ({ specVersion, desiredState, status, loop }) =>
      // Retries are left out, because a changing text counts as progress.
      specVersion === view.specVersion &&
      desiredState === 'ready' &&
      status.state === 'preparing' &&
      loop === undefined,
  ).length;
  return count === 0 || !isUpdating(view)
    ? ''
    : `, preparing ${String(count)} new task${count === 1 ? '' : 's'}`;
}

/** A job is done when all its tasks have completed, and a service when exactly the desired tasks are running. */
function isDone({ view, tasks, downNodeIds }: ServiceSnapshot): boolean {
  const { spec, updateStatus } = view;
  const { running, desired, completed = 0 } = view.tasks;
  if (spec.mode.type === 'replicated-job') {
    return completed >= spec.mode.totalCompletions;
  }
  if (spec.mode.type === 'global-job') {
    return !tasks.some(isUnfinished) && findExhaustedSlot(view, tasks) === undefined;
  }
  const superfluous = tasks.filter(
    ({ status, desiredState, nodeId }) =>
      status.state === 'running' && desiredState !== 'running' && !downNodeIds.has(nodeId ?? ''),
  );
  const isServed =
    spec.mode.type === 'global'
      ? running - superfluous.length >= desired && findExhaustedSlot(view, tasks) === undefined
      : running - superfluous.length + countRunOnce(view, tasks) >= desired;
  return updateStatus?.state !== 'updating' && isServed && superfluous.length === 0;
}

const isUnfinished = ({ desiredState }: Task): boolean =>
  desiredState === 'running' || desiredState === 'ready';

/** Counts the slots whose task has completed and will not be restarted. */
function countRunOnce(view: ServiceView, tasks: readonly Task[]): number {
  return mayComplete(view)
    ? groupBySlot(tasks).filter(([newest]) => newest !== undefined && hasCompleted(newest)).length
    : 0;
}

/** Finds a required slot that will not be restarted. A completed task of a job satisfies its slot. */
function findExhaustedSlot(view: ServiceView, tasks: readonly Task[]): Task | undefined {
  const { spec, specVersion, tasks: counts } = view;
  const isJob = isJobMode(spec.mode);
  if (spec.mode.type === 'replicated' && counts.running >= counts.desired) {
    return undefined;
  }
  const slots = groupBySlot(tasks).filter((slotTasks) => !isJob || !slotTasks.some(hasCompleted));
  // A global service retains the last task of a node on which it does not run any more.
  const matters = (task: Task): boolean =>
    spec.mode.type !== 'global' || (mayComplete(view) && task.specVersion === specVersion);
  return findExhaustedSlots(slots.flat()).find(
    (task) => matters(task) && !(mayComplete(view) && hasCompleted(task)),
  );
}

function hasCompleted({ status }: Task): boolean {
  return status.state === 'complete';
}

function formatProgress(view: ServiceView): string {
  const { spec, tasks, updateStatus } = view;
  const stage = activeStageOf(view);
  if (stage !== undefined) {
    return formatStage(stage);
  }
  if (view.sleeping !== undefined) {
    return 'sleeping';
  }
  const completedNodes = spec.mode.type.startsWith('global') ? (tasks.completed ?? 0) : 0;
  const total =
    spec.mode.type === 'replicated-job' ? spec.mode.totalCompletions : tasks.desired + completedNodes;
  const counts =
    tasks.completed === undefined
      ? `${String(tasks.running)}/${String(tasks.desired)} running`
      : `${String(tasks.completed)}/${String(total)} completed`;
  const state = rolloutState({ updateStatus });
  return state === undefined || state === 'completed' || state === 'rollback_completed'
    ? counts
    : `${counts}, ${state.replace('_', ' ')}`;
}
