import { defined, formatDurationMs } from '@skep/kernel';
import {
  compareTaskStates,
  isUpdatePaused,
  releaseStepsOf,
  type PreStartAttempt,
  type PreStartRun,
  type Service,
  type Task,
} from '@skep/model';

import { mayHeal } from '../../core/tasks/restart-policy.ts';
import { isAlive } from '../../core/tasks/slot.ts';
import {
  ATTEMPTS_MAX,
  retryDelayMs,
  startTimeoutMs,
  DEFAULT_DEADLINE_MS,
  ownDeadlineMs,
} from '../../core/tasks/update-deadline.ts';

const MESSAGE_CHARS_MAX = 500;

export const stepTimeoutMs = ({ spec }: Service): number => ownDeadlineMs(spec) ?? DEFAULT_DEADLINE_MS.long;

export const succeededSteps = ({ steps }: PreStartRun): PreStartAttempt[] =>
  steps.filter(({ state }) => state === 'succeeded');

/** Returns a message about the first step that has not succeeded. */
export const aboutStep = (run: PreStartRun, text: string): string =>
  `pre_start step ${String(succeededSteps(run).length + 1)} ${text}`
    .slice(0, MESSAGE_CHARS_MAX)
    .toWellFormed();

export interface RunInput {
  readonly service: Service;
  readonly nowMs: number;
}

function withEndedAttempt(
  run: PreStartRun,
  end: Pick<PreStartAttempt, 'state' | 'endedAtMs' | 'exitCode'>,
): PreStartRun {
  return {
    ...run,
    steps: run.steps.map((step) => (step.state === 'running' ? defined({ ...step, ...end }) : step)),
  };
}

const withoutProblem = ({
  message: _message,
  rejections: _count,
  retryUntilMs: _until,
  ...run
}: PreStartRun): PreStartRun => run;

export function failedRun(run: PreStartRun, message: string, endedAtMs: number): PreStartRun {
  return {
    ...withEndedAttempt(withoutProblem(run), { state: 'failed', endedAtMs }),
    state: 'failed',
    endedAtMs,
    message,
  };
}

/** Returns the run with the progress of its current attempt. `task` is undefined if its creation was not committed. */
export function observeAttempt(run: PreStartRun, task: Task | undefined, input: RunInput): PreStartRun {
  const { service, nowMs } = input;
  if (task !== undefined && ['complete', 'failed', 'rejected'].includes(task.status.state)) {
    return afterExit(run, task, input);
  }
  if (task !== undefined && nowMs >= task.createdAtMs + stepTimeoutMs(service)) {
    return timedOut(run, input);
  }
  if (task === undefined || !isAlive(task)) {
    // A stopped stack, a volume transfer or a lost node interrupted the step, so it runs again.
    return withEndedAttempt(run, { state: 'failed', endedAtMs: nowMs });
  }
  return run.rejections === undefined || compareTaskStates(task.status.state, 'ready') >= 0
    ? withoutProblem(run)
    : run;
}

function afterExit(run: PreStartRun, task: Task, input: RunInput): PreStartRun {
  const { service, nowMs } = input;
  const { state, container } = task.status;
  const end = { endedAtMs: nowMs, exitCode: container?.exitCode };
  if (state === 'complete') {
    const next = withEndedAttempt(withoutProblem(run), { ...end, state: 'succeeded' });
    const isLast = next.steps.length >= releaseStepsOf(service.spec.task.container).length;
    return isLast ? { ...next, state: 'succeeded', endedAtMs: nowMs } : next;
  }
  const ended = withEndedAttempt(run, { ...end, state: 'failed' });
  const message = aboutStep(run, describeFailure(task));
  const retry = mayHeal(task) ? retryOf(run, input) : undefined;
  return retry === undefined ? failedRun(ended, message, nowMs) : { ...ended, ...retry, message };
}

function describeFailure({ status: { reason, err, message } }: Task): string {
  return reason?.code === 'run.exit'
    ? `exited with code ${reason.params?.['code'] ?? ''}`
    : `failed: ${err ?? message}`;
}

/** Undefined if the rejected step is not tried again. */
function retryOf(
  run: PreStartRun,
  { service, nowMs }: RunInput,
): Pick<PreStartRun, 'rejections' | 'retryUntilMs'> | undefined {
  const rejections = (run.rejections ?? 0) + 1;
  const rollsBack = service.spec.update?.failureAction === 'rollback' && service.lastGood !== undefined;
  if (rollsBack && ownDeadlineMs(service.spec) === undefined) {
    return rejections < ATTEMPTS_MAX ? { rejections } : undefined;
  }
  const { retryUntilMs = nowMs + startTimeoutMs(service) } = run;
  return nowMs < retryUntilMs ? { rejections, retryUntilMs } : undefined;
}

export function timedOut(run: PreStartRun, { service, nowMs }: RunInput): PreStartRun {
  const late = aboutStep(run, `timed out after ${formatDurationMs(stepTimeoutMs(service))}`);
  return failedRun(run, run.message ?? late, nowMs);
}

export const hasMissedDeadline = (service: Service): boolean =>
  isUpdatePaused(service) && service.updateStatus?.failure?.cause === 'deadline';

/** A rejection that seems to be in the future, after a clock correction, delays nothing. */
export function isBackingOff({ steps, rejections = 0 }: PreStartRun, nowMs: number): boolean {
  const waitedMs = nowMs - (steps.at(-1)?.endedAtMs ?? 0);
  return waitedMs >= 0 && waitedMs < retryDelayMs(rejections);
}

/** Records why the next step cannot start, and fails the run after `limitMs` without progress. */
export function stalledRun(
  run: PreStartRun,
  why: string,
  limitMs: number,
  { service, nowMs }: RunInput,
): PreStartRun {
  const times = [
    run.startedAtMs,
    run.steps.at(-1)?.endedAtMs,
    service.resumedAtMs,
    service.updateStatus?.resumedAtMs,
  ];
  const message = aboutStep(run, why);
  return nowMs < Math.max(...times.map((ms) => ms ?? 0)) + limitMs
    ? { ...run, message }
    : failedRun(run, message, nowMs);
}
