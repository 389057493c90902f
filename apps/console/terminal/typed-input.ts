/** An upper bound for input in flight. Older input has been delivered. */
const KEPT_BYTES = 256 * 1024;

/** Buffers a session's recent input by offset, so that it can be resent after a reconnect. */
export class TypedInput {
  #parts: Uint8Array<ArrayBuffer>[] = [];
  #start = 0;
  #bytes = 0;

  add(part: Uint8Array<ArrayBuffer>): void {
    this.#parts.push(part);
    this.#bytes += part.byteLength;
    while (this.#bytes > KEPT_BYTES && this.#parts.length > 1) {
      this.#drop(this.#parts[0]?.byteLength ?? 0);
    }
  }

  /** Sets the offset of the buffered input. Earlier input came from another window. */
  beginAt(place: number): void {
    this.#start = place;
  }

  /** Returns the input after `offset`, and discards the input before it. */
  after(arrived: number): readonly Uint8Array<ArrayBuffer>[] {
    this.#drop(Math.min(Math.max(0, arrived - this.#start), this.#bytes));
    return this.#parts;
  }

  #drop(bytes: number): void {
    let left = bytes;
    while (left > 0 && this.#parts[0] !== undefined) {
      const [first] = this.#parts;
      if (first.byteLength > left) {
        this.#parts[0] = first.slice(left);
        break;
      }
      left -= first.byteLength;
      this.#parts.shift();
    }
    this.#start += bytes;
    this.#bytes -= bytes;
  }
}
