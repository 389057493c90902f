// The outcome of a service that no rolling update decides: a new one, a job, or a change in place.
import { hasExited, isTerminalState, type Service } from '@skep/model';
import { CRASH_LOOP_COUNT_FAILED } from '@skep/model/crash-loop';
import { taskRoleOf } from '@skep/model/staged-update';
import { DEFAULT_DEADLINE_MS, defaultDeadlineMs } from '@skep/orchestrator';
import {
  causeReason,
  hasFailed,
  isActive,
  mayComplete,
  type ServiceSummary,
  type TaskFacts,
} from '@skep/reasons';

import {
  FIRST_PASS_MS,
  describeReason,
  failed,
  untilDeadline,
  type Observation,
  type ServiceOutcome,
} from './outcome.ts';
import { monitorEndMs } from './revision-proof.ts';

/** A task that has just started may exit at once, even if its revision is good. */
const STABLE_MS = 1500;

/** These waits for a volume end without a user. */
const TRANSFERS = new Set(['sched.volumeMoving', 'sched.volumeRestoring', 'sched.volumeSearching']);
/** The node can become fit, for example when the previous task releases its memory or its port. */
const UNDECIDED = 'sched.volumeNodeUnfit';

export interface TaskGoal {
  readonly phase: 'migration' | 'rollout';
  /** Whether the revision needs no further proof. */
  readonly isProved: boolean;
  /** The update has completed, although new tasks failed. */
  readonly hasFailedSlots: boolean;
}

export function taskOutcome(
  goal: TaskGoal,
  observation: Observation,
  summary: ServiceSummary,
): ServiceOutcome {
  const { phase, isProved } = goal;
  if (isWorking(goal, summary) || summary.healthy < summary.desired) {
    return unservedOutcome(goal, observation, summary);
  }
  const stableAtMs = stableAt(observation, summary, isProved);
  const hasNoOldTask = summary.slots.every((slot) => (slot.serving ?? slot.current) === slot.current);
  if (stableAtMs > observation.nowMs && (isProved || hasNoOldTask)) {
    return { state: 'inProgress', phase, waitsFor: 'tasks', changesAtMs: stableAtMs };
  }
  return isProved ? afterOldTasks(phase, observation, summary) : unservedOutcome(goal, observation, summary);
}

/** Whether a job or a migration runs. That has no deadline. */
function isWorking({ phase }: TaskGoal, { isJob, slots }: ServiceSummary): boolean {
  return (isJob || phase === 'migration') && slots.some(({ current }) => current?.status.state === 'running');
}

function unservedOutcome(goal: TaskGoal, observation: Observation, summary: ServiceSummary): ServiceOutcome {
  const { service, nodeOf } = observation;
  const { phase, isProved } = goal;
  const current = summary.slots.flatMap((slot) => slot.current ?? []);
  const culprit = summary.culprit ?? summary.checking;
  const cause = causeReason({ culprit, loop: summary.loop }, nodeOf);
  // The tasks of a good revision may have recovered from a crash loop that began before the change.
  const mayHaveRecovered = isProved && current.every(({ status }) => status.state === 'running');
  if (goal.hasFailedSlots || hasGivenUp(service, summary) || (keepsFailing(summary) && !mayHaveRecovered)) {
    const message = cause === undefined ? 'new tasks failed' : describeReason(cause);
    return failed(service, phase, { message, taskId: culprit?.id });
  }
  const volume = volumeWaitOf(current);
  if (isWorking(goal, summary) || volume === 'transfer') {
    return { state: 'inProgress', phase, waitsFor: volume ?? 'tasks' };
  }
  return untilDeadline(phase, observation, {
    waitsFor: volume ?? 'tasks',
    cause,
    taskId: culprit?.id,
    progressAtMs: current.reduce(
      (last, task) => Math.max(last, progressOf(task)),
      monitorEndMs(service, summary),
    ),
    defaultMs: current.reduce<number>(
      (longest, { status }) => Math.max(longest, defaultDeadlineMs({ status, spec: service.spec.task })),
      DEFAULT_DEADLINE_MS.short,
    ),
  });
}

/** Returns when a task last made progress. A retry makes none until it runs. */
function progressOf({ status, loop, createdAtMs, updatedAtMs, startedAtMs }: TaskFacts): number {
  if (startedAtMs !== undefined || loop !== undefined) {
    return startedAtMs ?? 0;
  }
  return status.state === 'new' || status.state === 'pending' ? createdAtMs : updatedAtMs;
}

function stableAt(
  { service, leaderSinceMs }: Observation,
  summary: ServiceSummary,
  isProved: boolean,
): number {
  // A global service without tasks has no eligible node, once the control loops have had the time to create them.
  if (summary.desired === 0 && service.spec.mode.type.startsWith('global')) {
    return Math.max(service.updatedAtMs, leaderSinceMs) + FIRST_PASS_MS;
  }
  return monitorEndMs(service, summary, isProved ? STABLE_MS : Infinity);
}

function hasGivenUp(service: Service, { culprit, slots }: ServiceSummary): boolean {
  return (
    culprit !== undefined &&
    !isActive(culprit) &&
    hasFailed(culprit, mayComplete(service)) &&
    !slots.some(({ current, history }) => current !== undefined && history.includes(culprit))
  );
}

function keepsFailing({ loop, culprit }: ServiceSummary): boolean {
  // After a drain, a move or the loss of a node, the next task inherits the count but has not had its attempt yet.
  const isInherited = culprit !== undefined && isTerminalState(culprit.status.state) && !hasExited(culprit);
  return (loop?.count ?? 0) >= CRASH_LOOP_COUNT_FAILED && !isInherited;
}

/** Returns what the tasks need that the scheduler holds back because of a volume. */
export function volumeWaitOf(tasks: readonly TaskFacts[]): 'transfer' | 'repair' | undefined {
  const codes = tasks
    .filter((task) => task.status.state === 'pending' && isActive(task))
    .map(({ status }) => status.reason?.code ?? '')
    .filter((code) => code.startsWith('sched.volume') && code !== UNDECIDED);
  if (codes.length === 0) {
    return undefined;
  }
  return codes.every((code) => TRANSFERS.has(code)) ? 'transfer' : 'repair';
}

/**
 * A service that serves is live once the tasks that it no longer needs have stopped. They cannot fail it, and those on
 * unreachable nodes or kept for a rollback do not count.
 */
export function afterOldTasks(
  phase: 'migration' | 'rollout',
  observation: Observation,
  { desired }: ServiceSummary,
): ServiceOutcome {
  const { service, tasks, nodeOf } = observation;
  const running = tasks().filter(
    ({ status, nodeId = '' }) => status.state === 'running' && nodeOf(nodeId)?.status.state === 'ready',
  );
  const slots = new Set(
    running.flatMap((task) => (taskRoleOf(service, task) === undefined ? task.slot : [])),
  );
  const hasSurplus = service.spec.mode.type === 'replicated' && slots.size > desired;
  if (!hasSurplus && running.every((task) => isActive(task))) {
    return { state: 'live', phase };
  }
  const stall = { cause: undefined, progressAtMs: 0, defaultMs: DEFAULT_DEADLINE_MS.short };
  const { changesAtMs } = untilDeadline(phase, observation, { ...stall, waitsFor: 'oldTasks' });
  return changesAtMs === undefined
    ? { state: 'live', phase }
    : { state: 'inProgress', phase, waitsFor: 'oldTasks', isRollingOut: true, changesAtMs };
}
