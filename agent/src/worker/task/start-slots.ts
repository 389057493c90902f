import type { Limiter } from '@skep/io/concurrency';
import { resolvesWithin } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';
import type { Task } from '@skep/model';

const HOLD_MS = 2_000;

/**
 * Returns the limiter for the creation and start of a task's container. A volume can block both for minutes, for
 * example if its plugin hangs. A task with volumes therefore frees its slot after a time, and continues without it.
 */
export function startSlotsOf(
  { spec }: Task,
  ports: { readonly starts: Limiter; readonly timers: Timers },
): Limiter {
  const { starts, timers } = ports;
  if (spec.container.mounts?.some(({ type }) => type === 'volume') !== true) {
    return starts;
  }
  return async (work) => {
    const { result } = await starts(async () => {
      const running = work();
      await resolvesWithin(running, HOLD_MS, timers);
      return { result: running };
    });
    return result;
  };
}
