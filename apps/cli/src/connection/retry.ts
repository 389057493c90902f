import { setTimeout as delay } from 'node:timers/promises';

import { isSwarmError } from '@skep/kernel';

const TIMEOUT_MS = 30_000;
const POLL_MS = 250;

/** Retries a request while the managers have no leader, as during the election after a membership change. */
export async function retryWhileNoLeader<T>(work: () => Promise<T>, timeoutMs = TIMEOUT_MS): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const isRetryable = isSwarmError(error) && ['unavailable', 'not_leader'].includes(error.code);
      if (!isRetryable || performance.now() > deadlineMs) {
        throw error;
      }
    }
    await delay(POLL_MS);
  }
}
