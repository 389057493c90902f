import { formatDurationMs } from '@skep/kernel';

/** Without `--timeout` a wait ends after this long without progress when the reason is known, and when it is not. */
const STUCK_MS = 60_000;
const SILENT_MS = 600_000;

/** When a wait ends that neither comes to its end nor fails: after `--timeout`, or when nothing has moved for long. */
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

  /**
   * Looks at the progress once more. `isAtWork`: something runs that takes the time it takes.
   * @returns why it is over; undefined while there is hope
   */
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
