import { DELAY_MAX_MS } from '@skep/io/timers';

/**
 * Calls `run` once at wall-clock time `atMs` (Unix milliseconds, may be fractional or far ahead). It never fires early,
 * although timers have millisecond resolution and drift against the wall clock.
 * @returns a function that cancels the call.
 */
export function callAt(atMs: number, run: () => void): () => void {
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const remainingMs = Math.ceil(atMs - Date.now());
    timer = setTimeout(
      () => {
        if (Date.now() >= atMs) {
          run();
        } else {
          arm();
        }
      },
      Math.max(0, Math.min(remainingMs, DELAY_MAX_MS)),
    );
  };
  arm();
  return () => {
    clearTimeout(timer);
  };
}
