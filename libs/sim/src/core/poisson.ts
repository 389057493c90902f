import type { Prng } from '@skep/kernel';

import type { EventQueue } from './event-queue.ts';

/** Calls `run` as a Poisson process with a mean rate of `perMinute`, until `isOn` returns false. */
export function schedulePoisson(
  context: { readonly queue: EventQueue; readonly random: Prng; readonly isOn: () => boolean },
  perMinute: number,
  run: () => void,
): void {
  if (perMinute <= 0) {
    return;
  }
  const delayMs = Math.ceil((-Math.log(1 - context.random.nextFloat()) * 60_000) / perMinute);
  context.queue.after(delayMs, () => {
    if (context.isOn()) {
      run();
      schedulePoisson(context, perMinute, run);
    }
  });
}
