import { SwarmError } from '@skep/kernel';

const FRAME_MAGIC = 0xfd2fb528;
/** The low four bits of a skippable frame's magic number can have any value. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const RLE_BLOCK = 1;

/** Whether the bytes start with a zstd frame, skippable or not. */
export function startsWithZstdFrame(head: Uint8Array): boolean {
  const magic = head.length < 4 ? 0 : littleEndian(head.subarray(0, 4));
  return magic === FRAME_MAGIC || isSkippable(magic);
}

function isSkippable(magic: number): boolean {
  return magic >>> 4 === SKIPPABLE_MAGIC >>> 4;
}

function littleEndian(bytes: ArrayLike<number>): number {
  return Array.from(bytes).reduceRight((value, byte) => value * 256 + byte, 0);
}

/** The next parser step: read a header field, or skip a number of bytes. */
type Step = { readonly read: number } | { readonly pass: number; readonly endsFrame?: boolean };

/** Walks the headers of RFC 8878 frames. It receives the value of each field that it reads. */
function* walkFrames(): Generator<Step, never, number> {
  for (;;) {
    const magic = yield { read: 4 };
    if (isSkippable(magic)) {
      yield { pass: yield { read: 4 }, endsFrame: true };
      continue;
    }
    if (magic !== FRAME_MAGIC) {
      throw new SwarmError('invalid_argument', 'the archive cannot be decompressed: invalid zstd frame');
    }
    const descriptor = yield { read: 1 };
    yield { pass: headerBytes(descriptor) };
    for (let isLast = false; !isLast;) {
      const header = yield { read: 3 };
      isLast = (header & 1) === 1;
      yield { pass: ((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3 };
    }
    yield { pass: (descriptor & 0x04) === 0 ? 0 : 4, endsFrame: true };
  }
}

/** The size of the window descriptor, the dictionary id and the content size. */
function headerBytes(descriptor: number): number {
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const contentSize = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] ?? 0;
  return (isSingleSegment ? 0 : 1) + ([0, 1, 2, 4][descriptor & 3] ?? 0) + contentSize;
}

/** Splits a zstd stream so that no chunk spans a frame boundary. */
export class ZstdFrameSplitter {
  readonly #walk = walkFrames();
  #step: Step = this.#walk.next(0).value;
  #field: number[] = [];
  #isInFrame = false;

  /** @throws SwarmError `invalid_argument` for bytes that are not a frame. */
  push(chunk: Uint8Array): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    let start = 0;
    let offset = 0;
    while (offset < chunk.length || ('pass' in this.#step && this.#step.pass === 0)) {
      const step = this.#step;
      this.#isInFrame = true;
      if ('read' in step) {
        this.#field.push(chunk[offset] ?? 0);
        offset += 1;
        if (this.#field.length === step.read) {
          this.#step = this.#walk.next(littleEndian(this.#field.splice(0))).value;
        }
        continue;
      }
      const passed = Math.min(step.pass, chunk.length - offset);
      offset += passed;
      this.#step = passed < step.pass ? { ...step, pass: step.pass - passed } : this.#walk.next(0).value;
      if (passed === step.pass && step.endsFrame === true) {
        chunks.push(chunk.subarray(start, offset));
        start = offset;
        this.#isInFrame = false;
      }
    }
    return start < chunk.length ? [...chunks, chunk.subarray(start)] : chunks;
  }

  /** @throws SwarmError `invalid_argument` if the stream ended inside a frame. */
  finish(): void {
    if (this.#isInFrame) {
      throw new SwarmError(
        'invalid_argument',
        'the archive cannot be decompressed: it ends inside a zstd frame',
      );
    }
  }
}
