import { setTimeout as delay } from 'node:timers/promises';

import { ERROR_MAPPINGS, SwarmError, formatDurationMs, isSwarmError } from '@skep/kernel';

export const POLL_MS = 250;
/** The operation continues without its client, so the wait outlasts a restart of the managers. */
const OUTAGE_MS = 300_000;

export interface Poll<T> {
  /** Reads the state once. Returns undefined while the operation is in progress. */
  readonly check: (signal: AbortSignal) => Promise<T | undefined>;
  readonly onOutage: (error: SwarmError) => void;
  /** Ends the message of a wait that stops early: what continues, and how to follow or cancel it. */
  readonly detachHint: string;
  readonly limitMs?: number | undefined;
  readonly outageMs?: number;
}

/**
 * Polls an operation that runs on the managers until it ends. Transient errors are retried.
 * @throws SwarmError `cancelled` on Ctrl-C, `deadline_exceeded` after `limitMs`, `unavailable` after a long outage.
 */
export async function pollUntilDone<T>(poll: Poll<T>): Promise<T> {
  const { check, onOutage, detachHint, limitMs = Infinity, outageMs = OUTAGE_MS } = poll;
  const interrupt = new AbortController();
  const onInterrupt = (): void => interrupt.abort();
  const { signal } = interrupt;
  const startedMs = performance.now();
  let respondedMs = startedMs;
  process.once('SIGINT', onInterrupt);
  try {
    while (!signal.aborted) {
      const outcome = await check(signal).then(
        (result) => ({ result }),
        (error: unknown) => ({ error: transient(error) }),
      );
      if ('result' in outcome) {
        if (outcome.result !== undefined) {
          return outcome.result;
        }
        respondedMs = performance.now();
      } else if (performance.now() - respondedMs >= outageMs) {
        throw new SwarmError('unavailable', `${outcome.error.message}\n${detachHint}`);
      } else if (!interrupt.signal.aborted) {
        onOutage(outcome.error);
      }
      if (performance.now() - startedMs >= limitMs) {
        throw new SwarmError(
          'deadline_exceeded',
          `timed out after ${formatDurationMs(limitMs)}. ${detachHint}`,
        );
      }
      await delay(POLL_MS, undefined, { signal }).catch(() => undefined);
    }
    throw new SwarmError('cancelled', `detached. ${detachHint}`);
  } finally {
    process.off('SIGINT', onInterrupt);
  }
}

/** Returns an error that a retry can resolve, and throws any other. */
function transient(error: unknown): SwarmError {
  if (!isSwarmError(error)) {
    // A connection that breaks in the middle of a response fails with an error of the HTTP client.
    return new SwarmError('unavailable', String(error), { cause: error });
  }
  if (ERROR_MAPPINGS[error.code].isRetryable || error.code === 'internal') {
    return error;
  }
  throw error;
}
