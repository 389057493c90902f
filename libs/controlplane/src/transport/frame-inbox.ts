/** Buffers frames until a handler is set, and while it is paused. */
export class FrameInbox {
  #frames: Uint8Array[] = [];
  #handler: ((frame: Uint8Array) => void) | undefined;
  #isPaused = false;
  #isDelivering = false;
  readonly #onConsumed: (bytes: number) => void;

  /** `onConsumed` receives the size of each frame after the handler has processed it. */
  constructor(onConsumed: (bytes: number) => void) {
    this.#onConsumed = onConsumed;
  }

  get isPaused(): boolean {
    return this.#isPaused || this.#handler === undefined;
  }

  setHandler(handler: (frame: Uint8Array) => void): void {
    this.#handler = handler;
    this.#deliver();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliver();
  }

  add(frame: Uint8Array): void {
    this.#frames.push(frame);
    this.#deliver();
  }

  #deliver(): void {
    // Prevents reentry when a handler calls `resume`.
    if (this.#isDelivering) {
      return;
    }
    this.#isDelivering = true;
    try {
      while (!this.#isPaused && this.#handler !== undefined) {
        const frame = this.#frames.shift();
        if (frame === undefined) {
          break;
        }
        this.#handler(frame);
        this.#onConsumed(frame.length);
      }
    } finally {
      this.#isDelivering = false;
    }
  }
}
