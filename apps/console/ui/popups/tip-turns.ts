/** How long the pointer rests on a control before its tip shows. */
const REST_MS = 350;
/** The same while another tip is open: as long as a pointer takes to cross a control on its way to that tip. */
const SHORT_REST_MS = 100;
/** For so long after one tip the next needs a short rest only. */
const NEXT_MS = 200;

/** Whose turn it is to show a tip: one at a time on a page, and almost without a wait when going from one to the next. */
export class TipTurns {
  #close: (() => void) | undefined;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  delayMs(nowMs: number): number {
    return this.#close !== undefined || nowMs - this.#endedAtMs < NEXT_MS ? SHORT_REST_MS : REST_MS;
  }

  /** Closes the tip that is open, if it is another one. */
  begin(close: () => void): void {
    const before = this.#close;
    this.#close = close;
    if (before !== close) {
      before?.();
    }
  }

  /** Does nothing when another tip has its turn by now. */
  end(close: () => void, nowMs: number): void {
    if (this.#close === close) {
      this.#close = undefined;
      this.#endedAtMs = nowMs;
    }
  }
}
