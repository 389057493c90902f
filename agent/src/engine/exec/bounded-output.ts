import type { Readable } from 'node:stream';

/** Collects the first or last bytes of several streams, and discards the rest. */
export class BoundedOutput {
  readonly #bytesMax: number;
  readonly #keepsLast: boolean;
  readonly #chunks: Buffer[] = [];
  #size = 0;

  constructor(bytesMax: number, keepsLast = false) {
    this.#bytesMax = bytesMax;
    this.#keepsLast = keepsLast;
  }

  get bytes(): Buffer {
    const all = Buffer.concat(this.#chunks);
    return this.#keepsLast ? all.subarray(Math.max(0, all.length - this.#bytesMax)) : all;
  }

  collect(stream: Readable | undefined): void {
    stream?.on('data', (chunk: Buffer) => {
      if (this.#keepsLast) {
        this.#append(chunk);
        return;
      }
      const head = chunk.subarray(0, Math.max(0, this.#bytesMax - this.#size));
      this.#size += head.length;
      if (head.length > 0) {
        this.#chunks.push(head);
      }
    });
  }

  /** Appends a chunk and drops the oldest chunks beyond the limit. */
  #append(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#size += chunk.length;
    while (this.#size - (this.#chunks[0]?.length ?? 0) >= this.#bytesMax) {
      this.#size -= this.#chunks.shift()?.length ?? 0;
    }
  }
}
