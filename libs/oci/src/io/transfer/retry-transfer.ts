import { errnoOf } from '@skep/io/fs';
import { sleep } from '@skep/io/timers';
import { SwarmError, isSwarmError } from '@skep/kernel';

const ATTEMPTS_MAX = 6;
const RETRY_DELAY_MS = 500;

/**
 * Retries a transfer with linear backoff until it succeeds or fails permanently. An attempt that made progress resets
 * the failure count.
 */
export async function retryTransfer<T>(
  transfer: () => Promise<T>,
  options: { readonly signal: AbortSignal | undefined; readonly hasProgressed?: () => boolean },
): Promise<T> {
  const { signal, hasProgressed = () => false } = options;
  let failures = 0;
  for (;;) {
    try {
      return await transfer();
    } catch (error: unknown) {
      failures = hasProgressed() ? 1 : failures + 1;
      if (signal?.aborted === true) {
        throw new SwarmError('cancelled', 'the transfer was cancelled', { cause: error });
      }
      if (failures >= ATTEMPTS_MAX || !isRetryable(error)) {
        throw error;
      }
      await sleep(RETRY_DELAY_MS * failures, { signal });
    }
  }
}

function isRetryable(error: unknown): boolean {
  if (isSwarmError(error)) {
    return error.temporary;
  }
  const code = errnoOf(error);
  return code.startsWith('UND_ERR') || code === 'ECONNRESET' || code === 'EPIPE' || code === 'ETIMEDOUT';
}
