import type { ServiceView } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { ErrorCode } from '@skep/kernel';
import { CRASH_LOOP_COUNT_FAILED, isUpdating, isRunSkipped, type Task } from '@skep/model';
import {
  dependencyReason,
  isOfCurrentRun,
  mayComplete,
  pausedBy,
  recordedCause,
  rolloutNotes,
  rolloutState,
  summarise,
  taskFacts,
  explainReason,
} from '@skep/reasons';

import { formatStopped } from '../terminal/stopped-text.ts';
import {
  findUpdateFailure,
  findExhaustedSlots,
  findCrashLoops,
  groupBySlot,
  findFirstProblem,
  formatProblem,
  type MessageContext,
  type SlotProblem,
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
  readonly context: MessageContext;
}

/** The convergence state of a service. `text` is its progress in one line. */
export type Convergence =
  /** `blocked` describes a failed dependency. */
  | {
      readonly state: 'waiting';
      readonly text: string;
      readonly problem?: SlotProblem;
      readonly blocked?: string;
    }
  /** `hasCrashed` marks a recent crash loop, after which the service must be stable for longer. */
  | { readonly state: 'converged'; readonly text: string; readonly hasCrashed: boolean }
  | {
      readonly state: 'failed';
      readonly text: string;
      readonly code: ErrorCode;
      readonly reason: string;
      readonly problem?: SlotProblem;
    };

export function evaluateConvergence(target: ServiceTarget, observed: ServiceSnapshot): Convergence {
  const snapshot = {
    ...observed,
    tasks: observed.tasks.filter((task) => isOfCurrentRun(observed.view, task)),
  };
  const { view, tasks, nowMs, context } = snapshot;
  const text = formatProgress(view) + formatPreparing(snapshot);
  const fail = (code: ErrorCode, reason: string, problem?: SlotProblem): Convergence =>
    defined({
      state: 'failed',
      text,
      code,
      reason,
      problem,
    });
  if (view.pendingDelete === true) {
    return fail('not_found', 'removed while waiting');
  }
  if (view.stopped !== undefined) {
    return fail('failed_precondition', formatStopped(view));
  }
  const problem = findCrashLoops(tasks, nowMs)[0] ?? findFirstProblem(tasks);
  const cause = findUpdateFailure(tasks, target.specVersion) ?? problem;
  const changed = evaluateUpdate(target, snapshot, cause);
  if (changed !== undefined) {
    return changed === 'waiting' ? waiting(text, cause) : fail(changed.code, changed.reason, cause);
  }
  const dependency = dependencyReason(view);
  if (dependency !== undefined) {
    const { headline } = explainReason(dependency, context.reader);
    return dependency.cause === undefined
      ? waiting(`${text}  (${headline})`, problem)
      : { state: 'waiting', text, blocked: [headline, ...notesOf(snapshot)].join(' ') };
  }
  return evaluateTasks(snapshot, text, problem);
}

function evaluateTasks(
  snapshot: ServiceSnapshot,
  text: string,
  problem: SlotProblem | undefined,
): Convergence {
  const { view, tasks, context } = snapshot;
  const fail = (cause: SlotProblem): Convergence => ({
    state: 'failed',
    text,
    code: 'failed_precondition',
    reason: formatProblem(cause, context) + oneShotHint(cause),
    problem: cause,
  });
  if (isRunSkipped(view) || isDone(snapshot)) {
    return { state: 'converged', text, hasCrashed: problem?.kind === 'loops' };
  }
  if (view.updateStatus?.state === 'updating') {
    return waiting(text, problem);
  }
  const exhausted = findExhaustedSlot(view, tasks);
  if (exhausted !== undefined) {
    return fail(exhausted);
  }
  return problem?.kind === 'loops' && problem.loop.count >= CRASH_LOOP_COUNT_FAILED
    ? fail(problem)
    : waiting(text, problem);
}

function oneShotHint(problem: SlotProblem): string {
  return problem.kind === 'loops' && problem.loop.exitCode === 0
    ? ' If it is meant to run once, set restart: "no" (--restart-condition none).'
    : '';
}

function waiting(text: string, problem: SlotProblem | undefined): Convergence {
  return defined({ state: 'waiting', text, problem });
}

/** Detects a change that was superseded, paused or rolled back. */
function evaluateUpdate(
  target: ServiceTarget,
  snapshot: ServiceSnapshot,
  cause: SlotProblem | undefined,
): { readonly code: ErrorCode; readonly reason: string } | 'waiting' | undefined {
  const { view, context } = snapshot;
  const state = view.updateStatus?.state;
  const by = pausedBy(view);
  const stopped = (code: string) => {
    const recorded = recordedCause(view, cause?.task);
    const { headline } = explainReason(
      { code, params: { self: view.spec.name, by }, cause: recorded },
      context.reader,
    );
    const observed = cause === undefined || recorded !== undefined ? [] : [formatProblem(cause, context)];
    const reason = [headline, ...observed, ...notesOf(snapshot)].join(' ');
    return { code: 'failed_precondition', reason } as const;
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

function notesOf({ view, tasks, nowMs, context }: ServiceSnapshot): string[] {
  const { reader, nodeOf = () => undefined } = context;
  const summary = summarise(view, tasks.map(taskFacts), nodeOf, nowMs);
  return rolloutNotes(view, summary, nodeOf).map((note) => explainReason(note, reader).headline);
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
function findExhaustedSlot(view: ServiceView, tasks: readonly Task[]): SlotProblem | undefined {
  const { spec, specVersion, tasks: counts } = view;
  const isJob = spec.mode.type.endsWith('-job');
  if (spec.mode.type === 'replicated' && counts.running >= counts.desired) {
    return undefined;
  }
  const slots = groupBySlot(tasks).filter((slotTasks) => !isJob || !slotTasks.some(hasCompleted));
  // A global service retains the last task of a node on which it does not run any more.
  const matters = ({ task }: SlotProblem): boolean =>
    spec.mode.type !== 'global' || (mayComplete(view) && task.specVersion === specVersion);
  return findExhaustedSlots(slots.flat(), spec.task.restart).find(
    (problem) => matters(problem) && !(mayComplete(view) && hasCompleted(problem.task)),
  );
}

function hasCompleted({ status }: Task): boolean {
  return status.state === 'complete';
}

function formatProgress({ spec, tasks, updateStatus }: ServiceView): string {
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
