/** The hover delay before a tooltip opens. */
const DELAY_MS = 350;
/** The delay while another tooltip is open. It lets the pointer cross a control on its way to that tooltip. */
const SHORT_DELAY_MS = 100;
/** The short delay also applies for this long after a tooltip closes. */
const SHORT_DELAY_WINDOW_MS = 200;

/** Keeps at most one tooltip open, and shortens the delay when moving from one to the next. */
export class TooltipCoordinator {
  #close: (() => void) | undefined;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  delayMs(nowMs: number): number {
    return this.#close !== undefined || nowMs - this.#endedAtMs < SHORT_DELAY_WINDOW_MS
      ? SHORT_DELAY_MS
      : DELAY_MS;
  }

  /** Registers an opening tooltip and closes any other. */
  begin(close: () => void): void {
    const before = this.#close;
    this.#close = close;
    if (before !== close) {
      before?.();
    }
  }

  /** Does nothing if another tooltip has opened since. */
  end(close: () => void, nowMs: number): void {
    if (this.#close === close) {
      this.#close = undefined;
      this.#endedAtMs = nowMs;
    }
  }
}
