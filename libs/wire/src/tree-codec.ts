import { SwarmError } from '@skep/kernel/errors';

import type { SnapshotSummary, TreeEntry, TreeRecord } from './tree-records.ts';

/*
 * A record is a type byte, the length of its body (32 bits, little-endian) and the body. Numbers in a body are unsigned
 * LEB128, and strings have a length prefix. Backups store encoded entries, so the entry format must not change.
 */

const HEADER_BYTES = 5;
const BODY_BYTES_MAX = 4 * 1024 * 1024;
const SHA256_BYTES = 32;
const NS_PER_SECOND = 1_000_000_000n;
/** The type byte is the index plus one. */
const TYPES = ['entry', 'data', 'chunk', 'hole', 'remove', 'progress', 'volume', 'summary', 'end'] as const;
const NO_BYTES = new Uint8Array();
const FLAG_SPARSE = 1;
const FLAG_BEFORE_EPOCH = 2;
/** Matches an empty, `.` or `..` component. */
const INVALID_COMPONENT = /(?:^|\/)\.{0,2}(?:\/|$)/;

function malformed(reason: string): SwarmError {
  return new SwarmError('invalid_argument', `malformed volume data: ${reason}`);
}

class FieldWriter {
  #buffer = new Uint8Array(1024);
  #length = 0;

  reset(reservedBytes: number): this {
    this.#length = reservedBytes;
    return this;
  }

  number(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw malformed(`${String(value)} is not an unsigned integer`);
    }
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#length++] = rest;
    return this;
  }

  latin1(value: string): this {
    this.number(value.length).#reserve(value.length);
    for (let index = 0; index < value.length; index += 1) {
      this.#buffer[this.#length++] = value.charCodeAt(index);
    }
    return this;
  }

  bytes(value: Uint8Array): this {
    this.number(value.length).#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
    return this;
  }

  /** Returns a copy of the fields, followed by `tail`. */
  finish(tail?: Uint8Array): Uint8Array {
    if (tail === undefined) {
      return this.#buffer.slice(0, this.#length);
    }
    const result = new Uint8Array(this.#length + tail.length);
    result.set(this.#buffer.subarray(0, this.#length));
    result.set(tail, this.#length);
    return result;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes > this.#buffer.length) {
      const larger = new Uint8Array(2 * (this.#length + bytes));
      larger.set(this.#buffer);
      this.#buffer = larger;
    }
  }
}

class FieldReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  number(): number {
    let value = 0;
    for (let scale = 1; scale <= 2 ** 49; scale *= 0x80) {
      const byte = this.#bytes[this.#position++];
      if (byte === undefined) {
        throw malformed('a record is too short');
      }
      value += (byte & 0x7f) * scale;
      if (byte < 0x80 && Number.isSafeInteger(value)) {
        return value;
      }
    }
    throw malformed('a number is too large');
  }

  bytes(): Uint8Array {
    const length = this.number();
    if (this.#position + length > this.#bytes.length) {
      throw malformed('a record is too short');
    }
    this.#position += length;
    return this.#bytes.subarray(this.#position - length, this.#position);
  }

  latin1(): string {
    const bytes = this.bytes();
    if (bytes.length === 0) {
      return '';
    }
    if (bytes.length > 16_384 || bytes.includes(0)) {
      throw malformed('a name is too long or contains NUL');
    }
    return Reflect.apply(String.fromCharCode, undefined, bytes) as string;
  }

  path(): string {
    const path = this.latin1();
    if (path !== '' && INVALID_COMPONENT.test(path)) {
      throw malformed(`invalid path ${JSON.stringify(path)}`);
    }
    return path;
  }

  rest(): Uint8Array {
    return this.#bytes.subarray(this.#position);
  }
}

/** Scratch space. Encoding is synchronous and returns a copy. */
const writer = new FieldWriter();

function writeEntry(fields: FieldWriter, entry: TreeEntry): FieldWriter {
  const isBeforeEpoch = entry.mtimeNs < 0n;
  const time = isBeforeEpoch ? -entry.mtimeNs : entry.mtimeNs;
  fields
    .latin1(entry.path)
    .number((entry.isSparse ? FLAG_SPARSE : 0) | (isBeforeEpoch ? FLAG_BEFORE_EPOCH : 0))
    .number(entry.mode)
    .number(entry.uid)
    .number(entry.gid)
    .number(Number(time / NS_PER_SECOND))
    .number(Number(time % NS_PER_SECOND))
    .number(entry.size)
    .number(entry.device)
    .latin1(entry.linkTarget)
    .latin1(entry.hardLinkTo)
    .number(entry.xattrs.length);
  for (const [name, value] of entry.xattrs) {
    fields.latin1(name).bytes(value);
  }
  return fields;
}

function readEntry(fields: FieldReader): TreeEntry {
  const path = fields.path();
  const flags = fields.number();
  const mode = fields.number();
  const uid = fields.number();
  const gid = fields.number();
  const time = BigInt(fields.number()) * NS_PER_SECOND + BigInt(fields.number());
  const size = fields.number();
  const device = fields.number();
  const linkTarget = fields.latin1();
  const hardLinkTo = fields.path();
  const xattrs: [string, Uint8Array][] = [];
  for (let count = fields.number(); count > 0; count -= 1) {
    // Copied, so that an entry that is kept does not keep a whole network buffer alive.
    xattrs.push([fields.latin1(), new Uint8Array(fields.bytes())]);
  }
  const mtimeNs = (flags & FLAG_BEFORE_EPOCH) === 0 ? time : -time;
  const isSparse = (flags & FLAG_SPARSE) !== 0;
  return { path, mode, uid, gid, mtimeNs, size, device, linkTarget, hardLinkTo, isSparse, xattrs };
}

/** Encodes an entry without framing. Equal entries have equal bytes. */
export function encodeTreeEntry(entry: TreeEntry): Uint8Array {
  return writeEntry(writer.reset(0), entry).finish();
}

/** Decodes the result of `encodeTreeEntry`. Throws `invalid_argument` for malformed bytes or an unsafe path. */
export function decodeTreeEntry(bytes: Uint8Array): TreeEntry {
  return readEntry(new FieldReader(bytes));
}

function writeBody(fields: FieldWriter, record: TreeRecord): FieldWriter {
  switch (record.type) {
    case 'entry':
      return writeEntry(fields.number(record.isFresh ? 1 : 0), record.entry);
    case 'data':
      return fields.number(record.offset);
    case 'chunk':
      return fields.number(record.offset).number(record.length).bytes(record.sha256);
    case 'hole':
      return fields.number(record.offset).number(record.length);
    case 'remove':
      return fields.latin1(record.path);
    case 'progress':
      return fields.number(record.totalBytes);
    case 'volume':
      return fields.latin1(record.name);
    case 'summary':
      return fields.bytes(new TextEncoder().encode(JSON.stringify(record.summary)));
    case 'end':
      return fields.latin1(record.digest);
  }
}

function frame(record: TreeRecord, tailBytes: number, tail?: Uint8Array): Uint8Array {
  const bytes = writeBody(writer.reset(HEADER_BYTES), record).finish(tail);
  const length = bytes.length - HEADER_BYTES + tailBytes;
  if (length > BODY_BYTES_MAX) {
    throw malformed(`a record of ${String(length)} bytes is too large`);
  }
  bytes[0] = TYPES.indexOf(record.type) + 1;
  for (let index = 0; index < 4; index += 1) {
    bytes[1 + index] = length >>> (8 * index);
  }
  return bytes;
}

/** Encodes a record with its framing. A record holds at most 4 MiB. */
export function encodeTreeRecord(record: TreeRecord): Uint8Array {
  return frame(record, 0, record.type === 'data' ? record.bytes : undefined);
}

/** Encodes the part of a `data` record that precedes its bytes, for callers that avoid a copy. */
export function encodeTreeDataHeader(offset: number, length: number): Uint8Array {
  return frame({ type: 'data', offset, bytes: NO_BYTES }, length);
}

const isClock = (value: unknown): value is Record<string, number> =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).every(
    ([writer, count]) => /^[a-z][a-z0-9-]{0,31}$/.test(writer) && Number.isSafeInteger(count) && count > 0,
  );

/** Checked without a schema, because worker threads load this module and must start quickly. */
function readSummary(bytes: Uint8Array): SnapshotSummary {
  try {
    const { labels, dataId, clock, frozenMs } = JSON.parse(new TextDecoder().decode(bytes)) as Record<
      string,
      unknown
    >;
    const hasLabels =
      typeof labels === 'object' &&
      labels !== null &&
      Object.values(labels).every((value) => typeof value === 'string');
    if (
      hasLabels &&
      (clock === undefined || isClock(clock)) &&
      typeof dataId === 'string' &&
      typeof frozenMs === 'number'
    ) {
      return { labels: labels as SnapshotSummary['labels'], dataId, frozenMs, ...(clock && { clock }) };
    }
  } catch {
    // Reported below.
  }
  throw malformed('invalid snapshot summary');
}

function readRecord(bytes: Uint8Array): TreeRecord {
  const type = TYPES[(bytes[0] ?? 0) - 1];
  if (type === undefined) {
    throw malformed(`unknown record type ${String(bytes[0])}`);
  }
  const fields = new FieldReader(bytes.subarray(HEADER_BYTES));
  switch (type) {
    case 'entry':
      return { type, isFresh: fields.number() === 1, entry: readEntry(fields) };
    case 'data':
      return { type, offset: fields.number(), bytes: fields.rest() };
    case 'chunk': {
      const record = { type, offset: fields.number(), length: fields.number(), sha256: fields.bytes() };
      if (record.sha256.length !== SHA256_BYTES) {
        throw malformed('invalid chunk hash');
      }
      return record;
    }
    case 'hole':
      return { type, offset: fields.number(), length: fields.number() };
    case 'remove':
      return { type, path: fields.path() };
    case 'progress':
      return { type, totalBytes: fields.number() };
    case 'volume':
      return { type, name: fields.latin1() };
    case 'summary':
      return { type, summary: readSummary(fields.bytes()) };
    case 'end':
      return { type, digest: fields.latin1() };
  }
}

/** Returns the size, with its header, of the record that starts at `position`. */
function recordSize(bytes: Uint8Array, position: number): number {
  let length = 0;
  for (let index = HEADER_BYTES - 1; index > 0; index -= 1) {
    length = length * 256 + (bytes[position + index] ?? 0);
  }
  if (length > BODY_BYTES_MAX) {
    throw malformed(`a record of ${String(length)} bytes is too large`);
  }
  return HEADER_BYTES + length;
}

/**
 * Incremental decoder of tree records. It throws `invalid_argument` for malformed input.
 * The bytes of `data` and `chunk` records are views, so the caller must not overwrite what it has pushed.
 */
export class TreeRecordReader {
  /** The record that spans several pushes; only its header until that is complete. */
  #partial = new Uint8Array(HEADER_BYTES);
  #filled = 0;

  /** Returns the records that `bytes` completes. */
  push(bytes: Uint8Array): TreeRecord[] {
    const records: TreeRecord[] = [];
    // A plain view: `subarray` of a Buffer is several times slower.
    const input = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    let position = 0;
    while (position < input.length) {
      const available = input.length - position;
      const size = this.#filled === 0 && available >= HEADER_BYTES ? recordSize(input, position) : Infinity;
      if (size <= available) {
        records.push(readRecord(input.subarray(position, position + size)));
        position += size;
      } else {
        const count = Math.min(available, this.#partial.length - this.#filled);
        this.#append(input.subarray(position, position + count), records);
        position += count;
      }
    }
    return records;
  }

  #append(bytes: Uint8Array, records: TreeRecord[]): void {
    this.#partial.set(bytes, this.#filled);
    this.#filled += bytes.length;
    if (this.#filled === HEADER_BYTES) {
      const record = new Uint8Array(recordSize(this.#partial, 0));
      record.set(this.#partial);
      this.#partial = record;
    }
    if (this.#filled === this.#partial.length) {
      records.push(readRecord(this.#partial));
      this.#partial = new Uint8Array(HEADER_BYTES);
      this.#filled = 0;
    }
  }
}

/** Converts the path of a record, which has one character for each byte, for an error message. */
export function displayPath(path: string): string {
  return JSON.stringify(`/${new TextDecoder().decode(Uint8Array.from(path, (char) => char.charCodeAt(0)))}`);
}
