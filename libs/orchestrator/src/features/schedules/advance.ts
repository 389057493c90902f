import { defined, formatDurationMs, isFromFuture } from '@skep/kernel';
import type { JobRun, ScheduleSettings, ScheduleState } from '@skep/model';
import { runsInProgress } from '@skep/model/schedule-labels';

import { lastTick, nextTick } from '../../core/cron/cron.ts';
import { CONCURRENT_RUNS_MAX } from '../../core/cron/schedule-settings.ts';
import { outcomeOf, withTasks, type RunFacts } from './run-outcome.ts';

/** The longest time that a schedule waits for a clock that was set back. */
const CLOCK_WAIT_MAX_MS = 86_400_000;

export interface ScheduleFacts extends RunFacts {
  readonly settings: ScheduleSettings;
  /** Returns why the job's stack has not released it. */
  readonly releaseObstacle: () => string | undefined;
}

/** Ends the runs that have finished or timed out, and handles the ticks that are due. Returns `state` if nothing changes. */
export function advanceSchedule(state: ScheduleState, facts: ScheduleFacts): ScheduleState {
  let next = state;
  for (const run of runsInProgress(state).toReversed()) {
    const outcome = outcomeOf(run, facts) ?? timeoutOf(run, facts);
    next = outcome === undefined ? next : endRun(next, { ...run, ...outcome }, facts);
  }
  return handleTicks(afterClockCorrection(next, facts), facts);
}

/** After a smaller step back, the schedule waits for its last tick, so that no tick runs twice. */
function afterClockCorrection(state: ScheduleState, { settings, nowMs }: ScheduleFacts): ScheduleState {
  return state.nextTickMs !== undefined && isFromFuture(state.lastTickMs ?? 0, nowMs + CLOCK_WAIT_MAX_MS)
    ? defined<ScheduleState>({ ...state, lastTickMs: nowMs, nextTickMs: nextTick(settings, nowMs) })
    : state;
}

/** Ends runs that are in progress. One that has just finished keeps its outcome. */
export function withCancelledRuns(
  state: ScheduleState,
  runs: readonly JobRun[],
  facts: RunFacts,
): ScheduleState {
  return runs.reduceRight(
    (next, run) => endRun(next, { ...run, ...(outcomeOf(run, facts) ?? { state: 'cancelled' }) }, facts),
    state,
  );
}

/** Ends the runs in progress and drops the next tick, for a stack that is stopped. */
export function cancelRuns(state: ScheduleState, facts: RunFacts): ScheduleState {
  const { nextTickMs: _dropped, ...rest } = withCancelledRuns(state, runsInProgress(state), facts);
  return rest;
}

/** Returns when the next tick or timeout is due. */
export function nextScheduleTime(
  state: ScheduleState,
  { timeoutMs = Infinity }: ScheduleSettings,
): number | undefined {
  const timeouts = runsInProgress(state).map(({ startedAtMs = 0 }) => startedAtMs + timeoutMs);
  const atMs = Math.min(state.nextTickMs ?? Infinity, ...timeouts);
  return Number.isFinite(atMs) ? atMs : undefined;
}

function timeoutOf(
  { startedAtMs = 0 }: JobRun,
  { settings: { timeoutMs }, nowMs }: ScheduleFacts,
): Pick<JobRun, 'state' | 'error'> | undefined {
  return timeoutMs === undefined || nowMs < startedAtMs + timeoutMs
    ? undefined
    : { state: 'timed-out', error: `timed out after ${formatDurationMs(timeoutMs)}` };
}

function endRun(state: ScheduleState, run: JobRun, { tasks, nowMs }: RunFacts): ScheduleState {
  const ended = { ...withTasks(run, tasks), endedAtMs: nowMs };
  const runs = state.runs.map((other) => (other.number === run.number ? ended : other));
  return withOutcome({ ...state, runs }, run, nowMs);
}

/** A success clears only the failure of an earlier run, because concurrent runs end in any order. */
function withOutcome(state: ScheduleState, { number, state: outcome }: JobRun, atMs: number): ScheduleState {
  const { failure, ...rest } = state;
  if (outcome === 'failed' || outcome === 'timed-out' || outcome === 'missed') {
    return {
      ...state,
      failure: { number, state: outcome, atMs },
      ...(outcome === 'missed'
        ? { missed: { number, atMs } }
        : { lastFailed: { number, state: outcome, atMs } }),
    };
  }
  return outcome === 'succeeded' && number > (failure?.number ?? 0) ? rest : state;
}

function addRun(state: ScheduleState, fields: Omit<JobRun, 'number'>, nowMs: number): ScheduleState {
  const run = { ...fields, number: state.runCount + 1 };
  return withOutcome({ ...state, runCount: run.number, runs: [run, ...state.runs] }, run, nowMs);
}

/** Of the ticks that are due, only the last can run, and only within the deadline. The others are missed. */
function handleTicks(state: ScheduleState, facts: ScheduleFacts): ScheduleState {
  const { settings, nowMs } = facts;
  const firstMs = state.nextTickMs;
  if (firstMs === undefined || firstMs > nowMs) {
    return state;
  }
  const tickMs = lastTick(settings, firstMs, nowMs);
  const next = defined<ScheduleState>({
    ...state,
    lastTickMs: tickMs,
    nextTickMs: nextTick(settings, tickMs),
  });
  const missUntil = (lastMs: number, error: string): ScheduleState => {
    const range = lastMs > firstMs ? { lastTickMs: lastMs } : {};
    return addRun(next, { trigger: 'schedule', state: 'missed', tickMs: firstMs, ...range, error }, nowMs);
  };
  if (nowMs - tickMs > settings.deadlineMs) {
    return missUntil(tickMs, `not started within the deadline of ${formatDurationMs(settings.deadlineMs)}`);
  }
  const caughtUp =
    tickMs > firstMs
      ? missUntil(lastTick(settings, firstMs, tickMs - 1), 'not started before the next tick')
      : next;
  const obstacle = facts.releaseObstacle() ?? obstacleOf(caughtUp, settings);
  return obstacle === undefined
    ? startRun(caughtUp, { trigger: 'schedule', tickMs }, facts)
    : skipTick(caughtUp, { tickMs, error: obstacle }, nowMs);
}

/** Returns why the concurrency policy allows no new run. */
export function obstacleOf(state: ScheduleState, { concurrency }: ScheduleSettings): string | undefined {
  const running = runsInProgress(state);
  if (concurrency === 'forbid' && running[0] !== undefined) {
    return `run ${String(running[0].number)} is still in progress`;
  }
  return concurrency === 'allow' && running.length >= CONCURRENT_RUNS_MAX
    ? `the limit of ${String(CONCURRENT_RUNS_MAX)} concurrent runs is reached`
    : undefined;
}

/** Consecutive skipped ticks share one entry, so that they do not displace the history. */
function skipTick(
  state: ScheduleState,
  skip: { readonly tickMs: number; readonly error: string },
  nowMs: number,
): ScheduleState {
  const [newest, ...older] = state.runs;
  return newest?.state === 'skipped'
    ? { ...state, runs: [{ ...newest, lastTickMs: skip.tickMs }, ...older] }
    : addRun(state, { trigger: 'schedule', state: 'skipped', ...skip }, nowMs);
}

/** Starts a run. The caller has checked {@link obstacleOf}. */
export function startRun(
  state: ScheduleState,
  cause: Pick<JobRun, 'trigger' | 'tickMs' | 'by'>,
  facts: ScheduleFacts,
): ScheduleState {
  const replaced = facts.settings.concurrency === 'replace' ? runsInProgress(state) : [];
  const cleared = replaced.reduce((next, run) => endRun(next, { ...run, state: 'replaced' }, facts), state);
  return addRun(cleared, { ...cause, state: 'running', startedAtMs: facts.nowMs }, facts.nowMs);
}
