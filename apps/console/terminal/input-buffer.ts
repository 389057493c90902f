/** An upper bound for input in flight. Older input has been delivered. */
const BUFFER_BYTES = 256 * 1024;

/** Buffers a session's recent input by offset, so that it can be resent after a reconnect. */
export class InputBuffer {
  #parts: Uint8Array<ArrayBuffer>[] = [];
  #start = 0;
  #bytes = 0;

  add(part: Uint8Array<ArrayBuffer>): void {
    this.#parts.push(part);
    this.#bytes += part.byteLength;
    while (this.#bytes > BUFFER_BYTES && this.#parts.length > 1) {
      this.#drop(this.#parts[0]?.byteLength ?? 0);
    }
  }

  /** Sets the offset of the buffered input. Earlier input came from another window. */
  beginAt(offset: number): void {
    this.#start = offset;
  }

  /** Returns the input after `offset`, and discards the input before it. */
  after(offset: number): readonly Uint8Array<ArrayBuffer>[] {
    this.#drop(Math.min(Math.max(0, offset - this.#start), this.#bytes));
    return this.#parts;
  }

  #drop(bytes: number): void {
    let remaining = bytes;
    while (remaining > 0 && this.#parts[0] !== undefined) {
      const [first] = this.#parts;
      if (first.byteLength > remaining) {
        this.#parts[0] = first.slice(remaining);
        break;
      }
      remaining -= first.byteLength;
      this.#parts.shift();
    }
    this.#start += bytes;
    this.#bytes -= bytes;
  }
}
