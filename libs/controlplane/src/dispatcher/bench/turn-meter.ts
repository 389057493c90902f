import type { Timers } from '@skep/kernel';

/** Processor time of this thread in milliseconds. */
export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/**
 * Measures how long this thread is held at a stretch: between two looks of the event loop at what has arrived. In processor time,
 * so that other work on the machine does not show.
 */
export class TurnMeter {
  #turn = 0;
  #startMs = 0;
  #longestMs = 0;

  /** Called at the beginning of whatever the event loop calls. */
  touch(): void {
    const { loopCount } = performance.nodeTiming.uvMetricsInfo;
    if (loopCount === this.#turn) {
      return;
    }
    // Waiting takes no processor time, so the last turn took all that was used since it began.
    const nowMs = threadCpuMs();
    this.#longestMs = Math.max(this.#longestMs, nowMs - this.#startMs);
    this.#turn = loopCount;
    this.#startMs = nowMs;
  }

  /** The longest turn since the last call. */
  take(): number {
    this.touch();
    const longestMs = this.#longestMs;
    this.#longestMs = 0;
    return longestMs;
  }

  timers(timers: Timers): Timers {
    return {
      after: (delayMs, run) =>
        timers.after(delayMs, () => {
          this.touch();
          run();
        }),
    };
  }
}
