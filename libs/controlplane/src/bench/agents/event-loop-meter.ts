import type { Timers } from '@skep/kernel';

export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Measures the longest event loop iteration. It uses CPU time, so other load on the machine has no effect. */
export class EventLoopMeter {
  #iteration = 0;
  #startMs = 0;
  #longestMs = 0;

  /** Call this at the start of every event loop callback. */
  touch(): void {
    const { loopCount } = performance.nodeTiming.uvMetricsInfo;
    if (loopCount === this.#iteration) {
      return;
    }
    // Idle time uses no CPU, so all CPU time since the last mark belongs to the previous iteration.
    const nowMs = threadCpuMs();
    this.#longestMs = Math.max(this.#longestMs, nowMs - this.#startMs);
    this.#iteration = loopCount;
    this.#startMs = nowMs;
  }

  /** Returns the longest iteration since the last call. */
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
