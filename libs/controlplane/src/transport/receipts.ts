/** A quarter of what may be on its way: the rest of it never holds anything back. */
export const RECEIPT_BYTES = 256 * 1024;

/**
 * Tells the other thread how many bytes arrived: not for each frame, since each word wakes it, and nearly all frames are tiny.
 * What is not told yet is less than {@link RECEIPT_BYTES}.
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
