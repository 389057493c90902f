import { Token, Tokenizer, Type } from 'cborg';

/** The first byte of an empty text, and of one whose length is in the next byte (RFC 8949 section 3). */
const TEXT = 0x60;
const TEXT_WITH_LENGTH = 0x78;
const ASCII_MAX = 0x7f;
/** Covers keys, states, IDs and pairs of IDs. */
const SHARED_BYTES_MAX = 64;
const SLOT_BITS = 12;
const HASH_FACTOR = 0x9e37_79b1;

/** The latest string with each hash. */
const recent = Array.from({ length: 2 ** SLOT_BITS }, () => '');

/**
 * Reads short ASCII strings as flat strings, and reuses recent ones. The library joins single characters instead, and V8
 * keeps such an ID as a chain of 450 bytes. ADR 35 has the measurements.
 */
export class SharingTokenizer extends Tokenizer {
  override next(): Token {
    const { data } = this;
    const position = this.pos();
    const head = data[position] ?? 0;
    if (head < TEXT || head > TEXT_WITH_LENGTH) {
      return super.next();
    }
    const start = position + (head === TEXT_WITH_LENGTH ? 2 : 1);
    const end = start + (head === TEXT_WITH_LENGTH ? (data[position + 1] ?? 0) : head - TEXT);
    const text =
      end <= data.length && end - start <= SHARED_BYTES_MAX ? asciiOf(data, start, end) : undefined;
    if (text === undefined) {
      return super.next();
    }
    this._pos = end;
    return new Token(Type.string, text);
  }
}

/** Returns undefined if a byte is not ASCII. */
function asciiOf(data: Uint8Array, start: number, end: number): string | undefined {
  let [hash, bits] = [0, 0];
  for (let index = start; index < end; index += 1) {
    const byte = data[index] ?? 0;
    bits |= byte;
    hash = Math.imul(hash ^ byte, HASH_FACTOR);
  }
  if (bits > ASCII_MAX) {
    return undefined;
  }
  const slot = hash >>> (32 - SLOT_BITS);
  let text = recent[slot] ?? '';
  if (text.length !== end - start || !startsWithText(data, start, text)) {
    text = Reflect.apply(String.fromCharCode, undefined, data.subarray(start, end)) as string;
    recent[slot] = text;
  }
  return text;
}

function startsWithText(data: Uint8Array, start: number, text: string): boolean {
  for (let index = 0; index < text.length; index += 1) {
    if (text.charCodeAt(index) !== data[start + index]) {
      return false;
    }
  }
  return true;
}
