/** Injectable timers: real ones in production, virtual ones in simulations. */
export interface Timers {
  /** Calls `run` once after `delayMs`; 0 means after the current work. Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void;
  /** Less precise timers that share their wake-ups, if there are any. See {@link poll}. */
  readonly coarse?: Timers;
}

/** Like {@link every}, for a check in an idle process whose period is at least two seconds. It may run early. */
export function poll(timers: Timers, periodMs: number, run: () => void): () => void {
  return every(timers.coarse ?? timers, periodMs, run);
}

/** Calls `run` every `periodMs`. Returns a function that stops it. */
export function every(timers: Timers, periodMs: number, run: () => void): () => void {
  let cancel = timers.after(periodMs, tick);
  let isStopped = false;
  function tick(): void {
    cancel = timers.after(periodMs, tick);
    if (!isStopped) {
      run();
    }
  }
  return () => {
    isStopped = true;
    cancel();
  };
}
