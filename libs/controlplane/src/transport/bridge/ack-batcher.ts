/** A quarter of the flow control window, so that unacknowledged bytes never stall the sender. */
export const ACK_BYTES = 256 * 1024;

/**
 * Batches flow control acknowledgements to the other thread, because each message wakes it and most frames are tiny.
 * Fewer than {@link ACK_BYTES} remain unacknowledged.
 */
export class AckBatcher {
  readonly #ack: (bytes: number) => void;
  #pendingBytes = 0;

  constructor(ack: (bytes: number) => void) {
    this.#ack = ack;
  }

  add(bytes: number): void {
    this.#pendingBytes += bytes;
    if (this.#pendingBytes >= ACK_BYTES) {
      const total = this.#pendingBytes;
      this.#pendingBytes = 0;
      this.#ack(total);
    }
  }
}
