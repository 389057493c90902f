// Describes a service during a wait. Nothing here decides a result.
import type { ServiceResult, ServiceView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';
import { isTerminalState, isUpdatePaused, isUpdating, type Task } from '@skep/model';
import { effectiveRestartPolicy } from '@skep/model/defaults';
import { activeStageOf, taskRoleOf } from '@skep/model/staged-update';
import {
  explainReason,
  isAutomaticRollback,
  isOfCurrentRun,
  pausedBy,
  recordedCause,
  rolloutState,
  type Reader,
} from '@skep/reasons';

import { formatStage } from '../terminal/stage-text.ts';
import { describeTask, findCrashLoops, findExhaustedSlots, findStalledTask } from './slot-problems.ts';

export interface ServiceSnapshot {
  readonly view: ServiceView;
  /** The service's tasks, including terminated ones. */
  readonly tasks: readonly Task[];
  readonly nowMs: number;
  readonly reader: Reader;
}

/** Returns the progress in one line, such as `1/2 running, updating`. */
export function progressText(snapshot: ServiceSnapshot): string {
  return formatCounts(snapshot) + formatPreparing(snapshot);
}

/** Returns the task that holds a service up, or whose failure has ended its wait. */
export function culpritOf(
  { view, tasks, nowMs }: ServiceSnapshot,
  { state, failure }: ServiceResult,
): Task | undefined {
  const current = tasks.filter((task) => isOfCurrentRun(view, task));
  const failedId =
    failure?.taskId ?? (state === 'inProgress' ? undefined : view.updateStatus?.failure?.taskId);
  return (
    current.find(({ id }) => id === failedId) ??
    findCrashLoops(current, nowMs)[0]?.task ??
    findStalledTask(current) ??
    (state === 'inProgress' ? undefined : findExhaustedSlots(current)[0])
  );
}

/** The service explains failed attempts with their count, and what it waits for. A task explains why it does not start. */
export function causeText(snapshot: ServiceSnapshot, result: ServiceResult): string | undefined {
  const { why, waitingFor } = snapshot.view;
  if (waitingFor !== undefined || why?.code.startsWith('service.preStart') === true) {
    return why?.headline ?? `waiting for ${waitingFor?.service ?? ''}`;
  }
  const task = culpritOf(snapshot, result);
  if (task === undefined) {
    return result.waitsFor === 'oldTasks' ? 'old tasks are stopping' : undefined;
  }
  return (isTerminalState(task.status.state) ? why?.headline : undefined) ?? describeTask(task);
}

/** Returns how long a service with a known problem can take until it fails. */
export function deadlineText(snapshot: ServiceSnapshot, result: ServiceResult): string {
  const minutes = Math.ceil(((result.deadlineAtMs ?? 0) - snapshot.nowMs) / 60_000);
  return minutes > 0 && causeText(snapshot, result) !== undefined
    ? `, deadline in ${formatDurationMs(minutes * 60_000)}`
    : '';
}

/** Explains a service that has failed or is paused. Returns undefined if it shows no problem any more. */
export function failureText(snapshot: ServiceSnapshot, result: ServiceResult): string | undefined {
  const { view, reader } = snapshot;
  const { why } = view;
  const code = rolloutCodeOf(view);
  if (why?.code === code || view.waitingFor?.failure !== undefined) {
    return why?.headline;
  }
  if (code === undefined) {
    return why && withRestartPolicy(why.headline, snapshot, result);
  }
  // A more urgent problem, such as an outage, replaces the outcome of the update in `why`.
  const outcome = explainReason({ code, params: { by: pausedBy(view) }, cause: recordedCause(view) }, reader);
  return [outcome, why ?? []]
    .flat()
    .map(({ headline }) => headline)
    .join(' ');
}

function rolloutCodeOf(view: ServiceView): string | undefined {
  if (isUpdatePaused(view)) {
    return rolloutState(view) === 'paused' || pausedBy(view) !== undefined
      ? 'service.paused'
      : 'service.rollbackPaused';
  }
  return isAutomaticRollback(view) && !isUpdating(view) ? 'service.rolledBack' : undefined;
}

/** Names the restart policy if it is the reason why a service has failed. */
function withRestartPolicy(cause: string, snapshot: ServiceSnapshot, result: ServiceResult): string {
  const { view, tasks, nowMs, reader } = snapshot;
  const [looping] = findCrashLoops(tasks, nowMs);
  if (looping !== undefined) {
    return looping.loop.exitCode === 0
      ? `${cause} If it is meant to run once, set restart: "no" (--restart-condition none).`
      : cause;
  }
  const task = culpritOf(snapshot, result);
  const isLeft =
    task !== undefined &&
    findExhaustedSlots(tasks).includes(task) &&
    task.status.reason?.code !== 'run.maxattempts';
  const { condition } = effectiveRestartPolicy(view.spec.task.restart);
  return isLeft
    ? `${explainReason({ code: 'run.left', params: { condition } }, reader).headline} ${cause}`
    : cause;
}

/** Returns the task of the `pre_start` step that has not succeeded. */
export function unfinishedStepOf({ preStart }: ServiceView, specVersion: number): string | undefined {
  const steps = preStart !== undefined && preStart.specVersion >= specVersion ? preStart.steps : [];
  return steps.find(({ state }) => state !== 'succeeded')?.taskId;
}

/** The old tasks still run while their replacements are prepared, so the task counts show no progress. */
function formatPreparing({ view, tasks }: ServiceSnapshot): string {
  const count = tasks.filter(
    ({ specVersion, desiredState, status, loop }) =>
      // Retries are left out, so that the text does not change with each.
      specVersion === view.specVersion &&
      desiredState === 'ready' &&
      status.state === 'preparing' &&
      loop === undefined,
  ).length;
  return count === 0 || !isUpdating(view)
    ? ''
    : `, preparing ${String(count)} new task${count === 1 ? '' : 's'}`;
}

function formatCounts({ view, tasks: all }: ServiceSnapshot): string {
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
  // The old tasks that are kept for a rollback get no traffic, so they are not replicas.
  const spares = all.filter(
    (task) =>
      taskRoleOf(view, task) === 'spare' &&
      task.desiredState === 'running' &&
      task.status.state === 'running',
  );
  const counts =
    tasks.completed === undefined
      ? `${String(Math.max(0, tasks.running - spares.length))}/${String(tasks.desired)} running`
      : `${String(tasks.completed)}/${String(total)} completed`;
  const state = rolloutState({ updateStatus });
  return state === undefined || state === 'completed' || state === 'rollback_completed'
    ? counts
    : `${counts}, ${state.replace('_', ' ')}`;
}
