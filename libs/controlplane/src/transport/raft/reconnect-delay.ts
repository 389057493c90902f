import { backoffMs } from '@skep/kernel';

const BASE_MS = 50;
const MAX_MS = 1_000;

/**
 * Returns the delay before reconnecting to a peer: exponential backoff from 50 ms to 1 s. Half of it is jitter, which
 * avoids a thundering herd and still guarantees a minimum delay.
 * @param failures Consecutive failures before this attempt. It is 0 after an established connection.
 * @param random In the range [0, 1).
 */
export function reconnectDelayMs(failures: number, random: number): number {
  return backoffMs(failures, { baseMs: BASE_MS, maxMs: MAX_MS }, () => random);
}
