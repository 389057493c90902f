/** Small writes are coalesced up to this size, so that echoed keystrokes do not create thousands of chunks. */
const PIECE_BYTES = 4 * 1024;

/**
 * Replay buffer for the recent output of a terminal. Offsets count bytes from the start of the session. Unacknowledged
 * output is never evicted: when it fills the buffer, the caller must stop reading from the process.
 */
export class ShellOutput {
  readonly #bytesMax: number;
  readonly #pieces: Buffer[] = [];
  #start = 0;
  #seen = 0;
  #end = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get end(): number {
    return this.#end;
  }

  get isFull(): boolean {
    return this.#end - this.#seen >= this.#bytesMax;
  }

  add(output: Uint8Array): void {
    const last = this.#pieces.at(-1);
    if (last !== undefined && last.byteLength + output.byteLength <= PIECE_BYTES) {
      this.#pieces[this.#pieces.length - 1] = Buffer.concat([last, output]);
    } else {
      this.#pieces.push(Buffer.from(output));
    }
    this.#end += output.byteLength;
    this.#dropSeen();
  }

  /**
   * Moves the client's position to `offset`, or to the oldest retained byte if it is out of range. Returns the new
   * position.
   */
  lookFrom(place: number): number {
    this.#seen = place >= this.#start && place <= this.#end ? place : this.#start;
    return this.#seen;
  }

  /** Acknowledges bytes that the client has displayed. */
  saw(bytes: number): void {
    this.#seen = Math.min(this.#end, this.#seen + bytes);
    this.#dropSeen();
  }

  /** Returns up to `bytesMax` bytes from `offset`, or an empty array at the end. */
  read(place: number, bytesMax: number): Uint8Array<ArrayBuffer> {
    let start = this.#start;
    for (const piece of this.#pieces) {
      if (place < start + piece.byteLength) {
        const offset = Math.max(0, place - start);
        return new Uint8Array(piece.subarray(offset, offset + bytesMax));
      }
      start += piece.byteLength;
    }
    return new Uint8Array();
  }

  #dropSeen(): void {
    for (;;) {
      const bytes = this.#pieces[0]?.byteLength ?? 0;
      const isSpare = this.#end - this.#start - bytes >= this.#bytesMax && this.#start + bytes <= this.#seen;
      if (bytes === 0 || !isSpare) {
        return;
      }
      this.#pieces.shift();
      this.#start += bytes;
    }
  }
}
