/** Reversed Castagnoli polynomial. */
const POLYNOMIAL = 0x82f63b78;
/** Tables for slicing-by-16, in one array (Kounavis and Berry, Intel, 2005). */
const TABLE_COUNT = 16;
const TABLE_SIZE = 256;
const TABLES = buildTables();

function buildTables(): Uint32Array {
  const tables = new Uint32Array(TABLE_COUNT * TABLE_SIZE);
  for (let i = 0; i < TABLE_SIZE; i += 1) {
    let value = i;
    for (let bit = 0; bit < 8; bit += 1) {
      value = (value & 1) === 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
    }
    tables[i] = value;
  }
  for (let i = TABLE_SIZE; i < tables.length; i += 1) {
    const value = tables[i - TABLE_SIZE] ?? 0;
    tables[i] = (value >>> 8) ^ (tables[value & 0xff] ?? 0);
  }
  return tables;
}

/** Returns the CRC contribution of the four bytes of `word` when `tables` more bytes follow them. */
function fold(word: number, tables: number): number {
  const at = tables * TABLE_SIZE;
  return (
    (TABLES[at + 3 * TABLE_SIZE + (word & 0xff)] ?? 0) ^
    (TABLES[at + 2 * TABLE_SIZE + ((word >>> 8) & 0xff)] ?? 0) ^
    (TABLES[at + TABLE_SIZE + ((word >>> 16) & 0xff)] ?? 0) ^
    (TABLES[at + (word >>> 24)] ?? 0)
  );
}

function bytewise(crc: number, bytes: Uint8Array, from: number, to: number): number {
  let value = crc;
  for (let i = from; i < to; i += 1) {
    value = (value >>> 8) ^ (TABLES[(value ^ (bytes[i] ?? 0)) & 0xff] ?? 0);
  }
  return value;
}

/** Returns the CRC-32C (RFC 3720, appendix B.4) of `bytes`. Pass the previous result as `seed` to continue. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  // Words are read in native byte order (little endian) and must be 4-byte aligned.
  const start = -bytes.byteOffset & 3;
  if (bytes.length < start) {
    return ~bytewise(~seed, bytes, 0, bytes.length) >>> 0;
  }
  const words = new Int32Array(bytes.buffer, bytes.byteOffset + start, (bytes.length - start) >>> 2);
  let crc = bytewise(~seed, bytes, 0, start);
  let i = 0;
  for (; i + 4 <= words.length; i += 4) {
    crc =
      fold(crc ^ (words[i] ?? 0), 12) ^
      fold(words[i + 1] ?? 0, 8) ^
      fold(words[i + 2] ?? 0, 4) ^
      fold(words[i + 3] ?? 0, 0);
  }
  return ~bytewise(crc, bytes, start + i * 4, bytes.length) >>> 0;
}
