import { setTimeout as delay } from 'node:timers/promises';

import { LINEARIZABLE } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, isSwarmError } from '@skep/kernel';
import type { JobRun } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { timeoutMs, type WaitFlags } from '../../wait/flags.ts';
import { POLL_MS } from '../../wait/poll.ts';

/** Long enough for a leader election. */
const OUTAGE_MS = 30_000;

interface RunTarget {
  readonly name: string;
  readonly number: number;
}

/**
 * Shows the progress of a run until it ends.
 * @throws SwarmError `failed_precondition` if it does not succeed, or `deadline_exceeded` after `--timeout`.
 */
export async function waitForRun(connection: Connection, target: RunTarget, flags: WaitFlags): Promise<void> {
  const { name, number } = target;
  const title = `${name}: run ${String(number)}`;
  const line = new ProgressLine(flags.quiet !== true);
  const deadlineMs = performance.now() + (timeoutMs(flags) ?? Infinity);
  try {
    for (;;) {
      const { run, problem } = await poll(connection, target);
      if (run?.state === 'succeeded') {
        line.end(`${title} succeeded`);
        return;
      }
      if (run?.state !== 'running') {
        const outcome =
          run === undefined ? 'is not in the history any more' : `did not succeed: ${run.error ?? run.state}`;
        throw new SwarmError(
          'failed_precondition',
          `${title} ${outcome} (see "swarm schedule logs --run ${String(number)} ${name}")`,
        );
      }
      if (performance.now() >= deadlineMs) {
        throw new SwarmError(
          'deadline_exceeded',
          `${title} is still in progress after ${flags.timeout ?? ''}; it continues`,
        );
      }
      line.show(`${title} in progress${problem === undefined ? '' : `  (${problem})`}`, name);
      await delay(POLL_MS);
    }
  } finally {
    line.clear();
  }
}

/** Returns the run, and what delays it. It tolerates a leader election. */
async function poll(
  { client }: Connection,
  { name, number }: RunTarget,
): Promise<{ readonly run: JobRun | undefined; readonly problem: string | undefined }> {
  const request = { params: { service: name }, headers: LINEARIZABLE };
  const startMs = performance.now();
  for (;;) {
    try {
      const [{ runs }, { why, schedule }] = await Promise.all([
        client.call('getSchedule', request),
        client.call('getService', request),
      ]);
      // The failure of an earlier run does not delay this one.
      return {
        run: runs.find((run) => run.number === number),
        problem: schedule?.failure === undefined ? why?.headline : undefined,
      };
    } catch (error) {
      if (
        !isSwarmError(error) ||
        !ERROR_MAPPINGS[error.code].isRetryable ||
        performance.now() - startMs > OUTAGE_MS
      ) {
        throw error;
      }
      await delay(POLL_MS);
    }
  }
}
