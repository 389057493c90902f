import { InvariantError, SwarmError, assert } from '@skep/kernel';

const TEXT_ENCODER = new TextEncoder();
const TEXT_DECODER = new TextDecoder('utf-8', { fatal: true });
/** Maximum buffer capacity that a writer retains across {@link ByteWriter.clear}. */
const RETAINED_BYTES_MAX = 2 * 1024 * 1024;
/** Bytes reserved for the length prefix of a nested record. */
const NESTED_HEAD_BYTES = 4;

/** Appends numbers, bytes and strings to a growing buffer. */
export class ByteWriter {
  #buffer: Uint8Array;
  #length = 0;

  /** `initial` is a capacity in bytes, or a buffer with arbitrary contents. */
  constructor(initial: number | Uint8Array = 256) {
    this.#buffer = typeof initial === 'number' ? new Uint8Array(initial) : initial;
  }

  /** Resets the writer with a capacity of at least `sizeBytes`. Invalidates earlier results of {@link written}. */
  clear(sizeBytes = 0): void {
    this.#length = 0;
    if (sizeBytes > this.#buffer.length || this.#buffer.length > Math.max(sizeBytes, RETAINED_BYTES_MAX)) {
      this.#buffer = new Uint8Array(sizeBytes);
    }
  }

  /** A view of the bytes written so far. The next write may invalidate it. */
  get written(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  #reserve(sizeBytes: number): void {
    const needed = this.#length + sizeBytes;
    if (needed > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(needed, this.#buffer.length * 2));
      grown.set(this.written);
      this.#buffer = grown;
    }
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length] = value;
    this.#length += 1;
  }

  /** A non-negative safe integer, in 1 to 8 bytes of 7 bits each, least significant first (LEB128). */
  uint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      // Avoid `assert`, which would build the message on every call.
      throw new InvariantError(`${String(value)} is not an unsigned integer`);
    }
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#length] = (rest % 0x80) | 0x80;
      this.#length += 1;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#length] = rest;
    this.#length += 1;
  }

  flag(value: boolean): void {
    this.byte(value ? 1 : 0);
  }

  /** Writes length-prefixed bytes. */
  bytes(value: Uint8Array): void {
    this.uint(value.length);
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  /** Like {@link bytes} without the copy: `write` produces the content in place. */
  nested(write: () => void): void {
    const start = this.#length + NESTED_HEAD_BYTES;
    this.#reserve(NESTED_HEAD_BYTES);
    this.#length = start;
    write();
    let rest = this.#length - start;
    assert(rest < 0x80 ** NESTED_HEAD_BYTES, 'a nested record must be smaller than 256 MiB');
    for (let at = start - NESTED_HEAD_BYTES; at < start; at += 1) {
      // LEB128 padded to a fixed width, which `uint` readers also accept.
      this.#buffer[at] = (rest & 0x7f) | (at + 1 < start ? 0x80 : 0);
      rest >>>= 7;
    }
  }

  text(value: string): void {
    this.bytes(TEXT_ENCODER.encode(value));
  }

  list<T>(items: readonly T[], write: (item: T) => void): void {
    this.uint(items.length);
    for (const item of items) {
      write(item);
    }
  }
}

/** Reads the output of a {@link ByteWriter}. Every method throws `data_loss` on malformed input. */
export class ByteReader {
  readonly #buffer: Uint8Array;
  #position = 0;

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer;
  }

  get remainingBytes(): number {
    return this.#buffer.length - this.#position;
  }

  byte(): number {
    const value = this.#buffer[this.#position];
    if (value === undefined) {
      throw corruptRecord('unexpected end of data');
    }
    this.#position += 1;
    return value;
  }

  uint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i += 1) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (!Number.isSafeInteger(value)) {
          break;
        }
        return value;
      }
      scale *= 0x80;
    }
    throw corruptRecord('a number is too large');
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) {
      throw corruptRecord('a flag is neither 0 nor 1');
    }
    return value === 1;
  }

  /** A view into the buffer, without a copy. */
  bytes(): Uint8Array {
    const length = this.uint();
    if (length > this.remainingBytes) {
      throw corruptRecord('unexpected end of data');
    }
    const value = this.#buffer.subarray(this.#position, this.#position + length);
    this.#position += length;
    return value;
  }

  text(): string {
    try {
      return TEXT_DECODER.decode(this.bytes());
    } catch (error) {
      throw error instanceof SwarmError ? error : corruptRecord('a string is not valid UTF-8');
    }
  }

  list<T>(read: () => T): T[] {
    const count = this.uint();
    // Each item takes at least one byte, so a malicious count cannot cause a large allocation.
    if (count > this.remainingBytes) {
      throw corruptRecord('unexpected end of data');
    }
    const items: T[] = [];
    for (let i = 0; i < count; i += 1) {
      items.push(read());
    }
    return items;
  }

  /** Throws unless everything was read. */
  end(): void {
    if (this.remainingBytes > 0) {
      throw corruptRecord('unexpected trailing bytes');
    }
  }
}

function corruptRecord(reason: string): SwarmError {
  return new SwarmError('data_loss', `raft record cannot be decoded: ${reason}`);
}
