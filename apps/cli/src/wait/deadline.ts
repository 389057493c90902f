import { formatDurationMs } from '@skep/kernel';

/** Default limits on the time without progress, with and without a known cause. */
const KNOWN_CAUSE_TIMEOUT_MS = 60_000;
const UNKNOWN_CAUSE_TIMEOUT_MS = 600_000;

/** The deadline of a wait: `--timeout` if set, otherwise a period without progress. */
export class WaitDeadline {
  readonly #limitMs: number | undefined;
  readonly #startedMs: number;
  #progressedMs: number;
  #last = '';

  constructor(limitMs: number | undefined, nowMs: number) {
    this.#limitMs = limitMs;
    this.#startedMs = nowMs;
    this.#progressedMs = nowMs;
  }

  /** Returns the time until `--timeout` expires, or undefined without that flag. */
  remainingMs(nowMs: number): number | undefined {
    return this.#limitMs === undefined ? undefined : Math.max(0, this.#startedMs + this.#limitMs - nowMs);
  }

  /** Records the progress, and returns a message if the deadline has passed. Long-running work counts as progress. */
  check(
    progress: string,
    state: { readonly hasReason: boolean; readonly isBusy?: boolean },
    nowMs: number,
  ): string | undefined {
    if (progress !== this.#last || state.isBusy === true) {
      this.#last = progress;
      this.#progressedMs = nowMs;
    }
    if (this.#limitMs !== undefined) {
      return nowMs - this.#startedMs >= this.#limitMs
        ? `timed out after ${formatDurationMs(this.#limitMs)}`
        : undefined;
    }
    const stallMs = state.hasReason ? KNOWN_CAUSE_TIMEOUT_MS : UNKNOWN_CAUSE_TIMEOUT_MS;
    return nowMs - this.#progressedMs >= stallMs ? `no progress for ${formatDurationMs(stallMs)}` : undefined;
  }
}
