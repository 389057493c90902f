/** A quarter of the flow control window, so that unacknowledged bytes never stall the sender. */
export const RECEIPT_BYTES = 256 * 1024;

/**
 * Batches flow control acknowledgements to the other thread, because each message wakes it and most frames are tiny.
 * Fewer than {@link ACK_BYTES} remain unacknowledged.
 */
export class Receipts {
  readonly #tell: (bytes: number) => void;
  #untoldBytes = 0;

  constructor(tell: (bytes: number) => void) {
    this.#tell = tell;
  }

  add(bytes: number): void {
    this.#untoldBytes += bytes;
    if (this.#untoldBytes >= RECEIPT_BYTES) {
      const told = this.#untoldBytes;
      this.#untoldBytes = 0;
      this.#tell(told);
    }
  }
}
