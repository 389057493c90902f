import { encode } from 'cborg';

const MAJOR = { unsigned: 0x00, negative: 0x20, bytes: 0x40, text: 0x60, array: 0x80, map: 0xa0 } as const;
const SIMPLE = { false: 0xf4, true: 0xf5, null: 0xf6 } as const;

const BUFFER_BYTES = 4096;
/** A larger buffer is released after use. */
const KEPT_BYTES_MAX = 256 * 1024;
/** A value that nests deeper may be circular, which the library detects. */
const DEPTH_MAX = 32;

const NOT_ASCII = /[^\0-\x7f]/;

/** The canonical order of ASCII keys. */
const precedes = (a: string, b: string): boolean => (a.length === b.length ? a < b : a.length < b.length);

/**
 * Writes canonical CBOR into a reused buffer. The library allocates several objects per value and several buffers per
 * call, so it gets only the rare values: fractions, non-ASCII text and instances of classes.
 */
export class CborWriter {
  #bytes = new Uint8Array(BUFFER_BYTES);
  #length = 0;

  encode(value: unknown): Uint8Array {
    this.#length = 0;
    this.#write(value, 0);
    const encoded = this.#bytes.slice(0, this.#length);
    // The value may be a secret.
    this.#bytes.fill(0, 0, this.#length);
    if (this.#bytes.length > KEPT_BYTES_MAX) {
      this.#bytes = new Uint8Array(BUFFER_BYTES);
    }
    return encoded;
  }

  #write(value: unknown, depth: number): void {
    const start = this.#length;
    if (depth > DEPTH_MAX || !this.#tryWrite(value, depth)) {
      this.#length = start;
      this.#append(encode(value, { ignoreUndefinedProperties: true }));
    }
  }

  #tryWrite(value: unknown, depth: number): boolean {
    if (typeof value === 'string') {
      return this.#tryText(value);
    }
    if (typeof value === 'number' && Number.isSafeInteger(value)) {
      this.#header(value < 0 ? MAJOR.negative : MAJOR.unsigned, value < 0 ? -1 - value : value);
    } else if (typeof value === 'boolean' || value === null) {
      this.#reserve(1);
      this.#bytes[this.#length++] = value === null ? SIMPLE.null : value ? SIMPLE.true : SIMPLE.false;
    } else if (Array.isArray(value)) {
      this.#header(MAJOR.array, value.length);
      for (const item of value) {
        this.#write(item, depth + 1);
      }
    } else if (value instanceof Uint8Array) {
      this.#header(MAJOR.bytes, value.length);
      this.#append(value);
    } else {
      const isPlain = typeof value === 'object' && Object.getPrototypeOf(value) === Object.prototype;
      return isPlain && this.#tryMap(value as Readonly<Record<string, unknown>>, depth);
    }
    return true;
  }

  #tryText(text: string): boolean {
    this.#header(MAJOR.text, text.length);
    this.#reserve(text.length);
    const bytes = this.#bytes;
    for (let index = 0; index < text.length; index += 1) {
      const code = text.charCodeAt(index);
      if (code > 0x7f) {
        return false;
      }
      bytes[this.#length + index] = code;
    }
    this.#length += text.length;
    return true;
  }

  #tryMap(object: Readonly<Record<string, unknown>>, depth: number): boolean {
    const keys = Object.keys(object).filter((key) => object[key] !== undefined);
    if (keys.some((key) => NOT_ASCII.test(key))) {
      return false;
    }
    this.#header(MAJOR.map, keys.length);
    for (const key of keys.sort((a, b) => (precedes(a, b) ? -1 : 1))) {
      this.#tryText(key);
      this.#write(object[key], depth + 1);
    }
    return true;
  }

  /** Writes a major type with its argument in the shortest form. */
  #header(major: number, argument: number): void {
    this.#reserve(9);
    if (argument < 24) {
      this.#bytes[this.#length++] = major | argument;
      return;
    }
    const exponent = argument < 2 ** 8 ? 0 : argument < 2 ** 16 ? 1 : argument < 2 ** 32 ? 2 : 3;
    const size = 1 << exponent;
    this.#bytes[this.#length] = major | (24 + exponent);
    for (let offset = size, rest = argument; offset > 0; offset -= 1, rest = Math.floor(rest / 256)) {
      this.#bytes[this.#length + offset] = rest % 256;
    }
    this.#length += 1 + size;
  }

  #append(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #reserve(count: number): void {
    if (this.#length + count > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.#length + count));
      larger.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = larger;
    }
  }
}
