import { formatDurationMs } from '@skep/kernel';

/** Default limits on the time without progress, with and without a known cause. */
const STUCK_MS = 60_000;
const SILENT_MS = 600_000;

/** The deadline of a wait: `--timeout` if set, otherwise a period without progress. */
export class Patience {
  readonly #limitMs: number | undefined;
  readonly #startedMs: number;
  #movedMs: number;
  #last = '';

  constructor(limitMs: number | undefined, nowMs: number) {
    this.#limitMs = limitMs;
    this.#startedMs = nowMs;
    this.#movedMs = nowMs;
  }

  /** Records the progress, and returns a message if the deadline has passed. Long-running work counts as progress. */
  isOver(
    progress: string,
    state: { readonly hasReason: boolean; readonly isAtWork?: boolean },
    nowMs: number,
  ): string | undefined {
    if (progress !== this.#last || state.isAtWork === true) {
      this.#last = progress;
      this.#movedMs = nowMs;
    }
    if (this.#limitMs !== undefined) {
      return nowMs - this.#startedMs >= this.#limitMs
        ? `timed out after ${formatDurationMs(this.#limitMs)}`
        : undefined;
    }
    const patienceMs = state.hasReason ? STUCK_MS : SILENT_MS;
    return nowMs - this.#movedMs >= patienceMs
      ? `no progress for ${formatDurationMs(patienceMs)}`
      : undefined;
  }
}
