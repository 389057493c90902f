/** A quarter of the flow control window, so that unacknowledged bytes never stall the sender. */
export const ACK_BYTES = 256 * 1024;

/**
 * Batches flow control acknowledgements to the other thread, because each message wakes it and most frames are tiny.
 * Fewer than `batchBytes` remain unacknowledged.
 */
export class AckBatcher {
  readonly #ack: (bytes: number) => void;
  readonly #batchBytes: number;
  #pendingBytes = 0;

  constructor(ack: (bytes: number) => void, batchBytes: number = ACK_BYTES) {
    this.#batchBytes = batchBytes;
    this.#ack = ack;
  }

  add(bytes: number): void {
    this.#pendingBytes += bytes;
    if (this.#pendingBytes >= this.#batchBytes) {
      const total = this.#pendingBytes;
      this.#pendingBytes = 0;
      this.#ack(total);
    }
  }
}
