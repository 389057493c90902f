import { readSync } from 'node:fs';

const NEWLINE = 0x0a;
/** A record has at most 16 KiB of text, which escaping can multiply by six. A longer one is damaged. */
const RECORD_BYTES_MAX = 256 * 1024;
const PROBE_BYTES = 4 * 1024;

/** An open log file. `bytes` ends with its last complete record. */
export interface ScannedFile {
  readonly fd: number;
  readonly bytes: number;
}

/** Reused for all reads, because they are synchronous. */
let scratch = Buffer.alloc(0);

/** Reads the files of a log, oldest first, as one sequence of bytes. It blocks, so it is for the search thread. */
export class LogBytes {
  readonly size: number;
  readonly #files: readonly ScannedFile[];

  constructor(files: readonly ScannedFile[]) {
    this.#files = files;
    this.size = files.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Returns the bytes as Latin-1, so that an index in the text is an offset. */
  text(from: number, to: number): string {
    return this.#read(from, to).toString('latin1');
  }

  /** Returns the start of the record that contains `offset`. Offsets outside the log give its start or its end. */
  recordStart(offset: number): number {
    if (offset <= 0 || offset >= this.size) {
      return offset <= 0 ? 0 : this.size;
    }
    for (const length of [PROBE_BYTES, RECORD_BYTES_MAX]) {
      const from = Math.max(0, offset - length);
      const newline = this.#read(from, offset).lastIndexOf(NEWLINE);
      if (newline !== -1 || from === 0) {
        return from + newline + 1;
      }
    }
    return offset;
  }

  /** Returns the end of the records in about `length` bytes from `offset`. That is at least one record. */
  endOfRecords(offset: number, length: number): number {
    const end = this.recordStart(offset + length);
    return end > offset ? end : this.recordStart(offset + RECORD_BYTES_MAX + 1);
  }

  #read(from: number, to: number): Buffer {
    if (scratch.length < to - from) {
      scratch = Buffer.allocUnsafeSlow(2 * (to - from));
    }
    let fileStart = 0;
    for (const { fd, bytes } of this.#files) {
      const [start, end] = [Math.max(from, fileStart), Math.min(to, fileStart + bytes)];
      if (start < end) {
        const count = readSync(fd, scratch, start - from, end - start, start - fileStart);
        // A user has truncated the file.
        scratch.fill(NEWLINE, start - from + count, end - from);
      }
      fileStart += bytes;
    }
    return scratch.subarray(0, to - from);
  }
}
