import { formatDurationMs } from '@skep/kernel';
import type { TaskStatus } from '@skep/model';
import type { ReadinessCheck } from '@skep/model/readiness-check';

import { lastLines } from '../../process/last-lines.ts';

/** The fields that a readiness check adds to the status of a running task. */
export type Verdict = Pick<TaskStatus, 'readiness' | 'reason'>;

/** What the readiness checks of a task have shown so far. */
export interface ProbeState {
  /** It stays the same while failures continue, because each report is a Raft entry. */
  readonly verdict: Verdict;
  /** The current number of consecutive failures. */
  readonly failures: number;
}

export interface CheckResult {
  readonly exitCode: number;
  readonly output: string;
  readonly isTimedOut: boolean;
}

const NO_RESULT = { code: 'run.readiness' } as const;

/** Continues from the last reported status, so that a restart of swarmd does not move any traffic. */
export function initialProbeState({ readiness = 'failing', reason }: TaskStatus): ProbeState {
  const verdict =
    readiness === 'failing'
      ? { readiness, reason: reason?.code === NO_RESULT.code ? reason : NO_RESULT }
      : { readiness };
  return { verdict, failures: 0 };
}

/** Returns the state after a check. A task is ready or a standby at once, and fails only after all retries. */
export function nextProbeState(state: ProbeState, result: CheckResult, check: ReadinessCheck): ProbeState {
  const { exitCode, isTimedOut } = result;
  if (!isTimedOut && (exitCode === 0 || exitCode === check.standbyExitCode)) {
    return { verdict: { readiness: exitCode === 0 ? 'ready' : 'standby' }, failures: 0 };
  }
  const failures = state.failures + 1;
  if (failures !== check.retries) {
    return { ...state, failures };
  }
  return {
    verdict: { readiness: 'failing', reason: { ...NO_RESULT, params: describeFailure(result, check) } },
    failures,
  };
}

function describeFailure(
  { exitCode, output, isTimedOut }: CheckResult,
  { timeoutMs }: ReadinessCheck,
): Record<string, string> {
  if (isTimedOut) {
    return { late: formatDurationMs(timeoutMs) };
  }
  const last = lastLines(output).at(-1);
  return last === undefined ? { exit: String(exitCode) } : { last };
}
