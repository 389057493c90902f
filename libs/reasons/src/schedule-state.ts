import { isAheadOfClock, runsInProgress } from '@skep/model/schedule-labels';

import type { ServiceFacts } from './facts.ts';
import { view, type ViewState } from './view-state.ts';

const FAILURE_LABELS = {
  failed: 'service.runFailed',
  'timed-out': 'service.runTimedOut',
  missed: 'service.runMissed',
} as const;

/**
 * Returns the state of a scheduled job. `current` is the state of the tasks of its newest run. A failure remains until a
 * later run succeeds, so that its alert does not resolve each time a run starts.
 */
export function scheduleState(
  schedule: NonNullable<ServiceFacts['schedule']>,
  current: ViewState,
  nowMs: number,
): ViewState {
  const { failure, suspended, runs } = schedule;
  const [running] = runsInProgress(schedule);
  if (suspended !== undefined && running === undefined) {
    return view('off', 'paused', 'service.suspended');
  }
  if (isAheadOfClock(schedule, nowMs)) {
    return view('bad', 'attention', 'service.clockBehind');
  }
  if (failure !== undefined && failure.state !== 'missed') {
    return view('bad', 'failed', FAILURE_LABELS[failure.state], { run: failure.number });
  }
  if (running === undefined) {
    return failure === undefined
      ? view('ok', 'complete', 'service.scheduled')
      : view('warn', 'attention', FAILURE_LABELS.missed, { run: failure.number });
  }
  if (
    current.label === 'service.unplaced' ||
    current.label === 'service.blocked' ||
    current.label === 'service.waiting'
  ) {
    return current;
  }
  return runs[0]?.state === 'skipped'
    ? view('warn', 'attention', 'service.runOverdue', { run: running.number })
    : view('go', 'updating', 'service.runInProgress', { run: running.number });
}
