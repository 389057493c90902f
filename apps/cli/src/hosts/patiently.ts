import { setTimeout as delay } from 'node:timers/promises';

import { isSwarmError } from '@skep/kernel';

const PATIENCE_MS = 30_000;
const POLL_MS = 250;

/** Retries a request while the managers have no leader, as during the election after a membership change. */
export async function patiently<T>(work: () => Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const mayPass = isSwarmError(error) && ['unavailable', 'not_leader'].includes(error.code);
      if (!mayPass || performance.now() > endMs) {
        throw error;
      }
    }
    await delay(POLL_MS);
  }
}
