import { SwarmError, type Clock, type Timers } from '@skep/kernel';

/** A network mount whose server is gone never returns an error, so an operation fails after this time without progress. */
const STALL_MS = 1_800_000;

const hangError = (code: 'deadline_exceeded' | 'unavailable', place: string): SwarmError =>
  new SwarmError(
    code,
    `backup destination ${place} has not responded for 30 minutes; check its server and its mount`,
  );

/**
 * Watchdog for operations on backup destinations. A blocked file system call cannot be cancelled and holds a thread of this
 * process. So no new operation starts on a destination until the one that hangs there has returned.
 */
export class HangGuard {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #hung = new Set<{ readonly place: string }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Runs `work`. Rejects as soon as `outer` aborts or `work` stalls; in both cases the signal of `work` aborts. */
  run<T>(
    place: string,
    outer: AbortSignal,
    work: (signal: AbortSignal, onProgress: () => void) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      outer.throwIfAborted();
      if ([...this.#hung].some((each) => each.place === place)) {
        throw hangError('unavailable', place);
      }
      const controller = new AbortController();
      const abort = (reason: Error): void => {
        controller.abort(reason);
        reject(reason);
      };
      const onAbort = (): void => {
        abort(outer.reason as Error);
      };
      outer.addEventListener('abort', onAbort);
      const operation = { place };
      let progressAtMs = this.#clock.monotonicMs();
      const watch = (): void => {
        const leftMs = progressAtMs + STALL_MS - this.#clock.monotonicMs();
        if (leftMs > 0) {
          cancel = this.#timers.after(leftMs, watch);
        } else {
          this.#hung.add(operation);
          abort(hangError('deadline_exceeded', place));
        }
      };
      let cancel = this.#timers.after(STALL_MS, watch);
      const onProgress = (): void => {
        progressAtMs = this.#clock.monotonicMs();
      };
      work(controller.signal, onProgress)
        .finally(() => {
          cancel();
          this.#hung.delete(operation);
          outer.removeEventListener('abort', onAbort);
        })
        .then(resolve, reject);
    });
  }
}
