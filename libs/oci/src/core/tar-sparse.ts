import { SwarmError } from '@skep/kernel';

import { TAR_BLOCK_BYTES, malformed } from './tar-entry.ts';

const REGIONS_MAX = 500_000;
const DIGITS_MAX = 20;
const NEWLINE = 0x0a;

interface SparseSink {
  data(chunk: Uint8Array): void;
  hole(sizeBytes: number): void;
}

/** Expands the content of a sparse pax entry, in GNU tar's formats 0.0, 0.1 and 1.0. */
export class SparseDecoder {
  readonly sizeBytes: number;
  readonly #sink: SparseSink;
  /** The offset and the length of each region with data. */
  readonly #map: number[];
  #isMapComplete: boolean;
  #regionCount: number | undefined;
  #mapBytes = 0;
  #digits = '';
  #mapIndex = 0;
  #position = 0;
  #regionEnd = 0;

  /** Without `map`, the content starts with it (format 1.0). */
  constructor(sink: SparseSink, size: string, map: string | undefined) {
    this.#sink = sink;
    this.sizeBytes = parseNumber(size);
    this.#map = map ? map.split(',').map(parseNumber) : [];
    this.#isMapComplete = map !== undefined;
  }

  data(chunk: Uint8Array): void {
    let rest = this.#readMap(chunk);
    while (rest.length > 0) {
      if (!this.#seekData()) {
        throw invalidMap();
      }
      const part = rest.subarray(0, this.#regionEnd - this.#position);
      this.#sink.data(part);
      this.#position += part.length;
      rest = rest.subarray(part.length);
    }
  }

  finish(): void {
    if (!this.#isMapComplete || this.#seekData()) {
      throw invalidMap();
    }
    this.#sink.hole(this.sizeBytes - this.#position);
  }

  /** The map has one number per line, the count of regions first, and is padded to a block. Returns the bytes after it. */
  #readMap(chunk: Uint8Array): Uint8Array {
    let offset = 0;
    for (; !this.#isMapComplete && offset < chunk.length; offset += 1) {
      if (this.#map.length / 2 !== this.#regionCount) {
        this.#readMapByte(chunk[offset] ?? 0);
      }
      this.#mapBytes += 1;
      this.#isMapComplete =
        this.#map.length / 2 === this.#regionCount && this.#mapBytes % TAR_BLOCK_BYTES === 0;
    }
    return chunk.subarray(offset);
  }

  #readMapByte(byte: number): void {
    if (byte !== NEWLINE && this.#digits.length <= DIGITS_MAX) {
      this.#digits += String.fromCharCode(byte);
      return;
    }
    const value = parseNumber(this.#digits);
    this.#digits = '';
    if (this.#regionCount !== undefined) {
      this.#map.push(value);
    } else if (value <= REGIONS_MAX) {
      this.#regionCount = value;
    } else {
      throw new SwarmError(
        'too_large',
        `a sparse file has more than ${REGIONS_MAX} regions; repack the archive without --sparse`,
      );
    }
  }

  /** Emits the holes before the next byte of data. Returns false if no data is left. */
  #seekData(): boolean {
    while (this.#position === this.#regionEnd && this.#mapIndex < this.#map.length) {
      const [offset = 0, length] = this.#map.slice(this.#mapIndex, this.#mapIndex + 2);
      if (length === undefined || offset < this.#position || offset + length > this.sizeBytes) {
        throw invalidMap();
      }
      this.#sink.hole(offset - this.#position);
      this.#mapIndex += 2;
      this.#position = offset;
      this.#regionEnd = offset + length;
    }
    return this.#position < this.#regionEnd;
  }
}

function parseNumber(text: string): number {
  if (!/^\d+$/.test(text) || text.length > DIGITS_MAX || !Number.isSafeInteger(Number(text))) {
    throw invalidMap();
  }
  return Number(text);
}

function invalidMap(): SwarmError {
  return malformed('the map of a sparse file is invalid');
}
