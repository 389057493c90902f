/** Small writes are coalesced up to this size, so that echoed keystrokes do not create thousands of chunks. */
const CHUNK_BYTES = 4 * 1024;

/**
 * Replay buffer for the recent output of a terminal. Offsets count bytes from the start of the session. Unacknowledged
 * output is never evicted: when it fills the buffer, the caller must stop reading from the process.
 */
export class ReplayBuffer {
  readonly #bytesMax: number;
  readonly #chunks: Buffer[] = [];
  #start = 0;
  #acked = 0;
  #end = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get end(): number {
    return this.#end;
  }

  get isFull(): boolean {
    return this.#end - this.#acked >= this.#bytesMax;
  }

  add(output: Uint8Array): void {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.byteLength + output.byteLength <= CHUNK_BYTES) {
      this.#chunks[this.#chunks.length - 1] = Buffer.concat([last, output]);
    } else {
      this.#chunks.push(Buffer.from(output));
    }
    this.#end += output.byteLength;
    this.#evict();
  }

  /**
   * Moves the client's position to `offset`, or to the oldest retained byte if it is out of range. Returns the new
   * position.
   */
  seek(offset: number): number {
    this.#acked = offset >= this.#start && offset <= this.#end ? offset : this.#start;
    return this.#acked;
  }

  /** Acknowledges bytes that the client has displayed. */
  acknowledge(bytes: number): void {
    this.#acked = Math.min(this.#end, this.#acked + bytes);
    this.#evict();
  }

  /** Returns up to `bytesMax` bytes from `offset`, or an empty array at the end. */
  read(offset: number, bytesMax: number): Uint8Array<ArrayBuffer> {
    let start = this.#start;
    for (const chunk of this.#chunks) {
      if (offset < start + chunk.byteLength) {
        const skip = Math.max(0, offset - start);
        return new Uint8Array(chunk.subarray(skip, skip + bytesMax));
      }
      start += chunk.byteLength;
    }
    return new Uint8Array();
  }

  #evict(): void {
    for (;;) {
      const bytes = this.#chunks[0]?.byteLength ?? 0;
      const isEvictable =
        this.#end - this.#start - bytes >= this.#bytesMax && this.#start + bytes <= this.#acked;
      if (bytes === 0 || !isEvictable) {
        return;
      }
      this.#chunks.shift();
      this.#start += bytes;
    }
  }
}
