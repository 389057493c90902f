import type { LogRecord } from '../../api/container-api.ts';

/** A longer line is passed on in parts, because an unfinished line is held in memory. */
export const LINE_BYTES_MAX = 1024 * 1024;
/** How long a newline that may be conmon's own waits for the container's exit. */
const EXIT_WAIT_MS = 1000;
const CHUNKS_MAX = 256;
const NEWLINE = Buffer.from('\n');

interface OpenLine {
  readonly first: LogRecord;
  chunks: Buffer[];
  bytes: number;
  lastMs: number;
  /** A part of the line has been passed on. */
  isContinuation: boolean;
  /** The line ended with a record that has no text. */
  hasBareNewline: boolean;
}

export function endsLine({ data }: LogRecord): boolean {
  return data.at(-1) === NEWLINE[0];
}

/**
 * Joins conmon's records into lines. A record ends where the process paused or conmon's 8 KiB buffer was full. Each
 * stream is joined separately, and a line has the time of its first record.
 */
export class LogLineJoiner {
  readonly #open = new Map<LogRecord['stream'], OpenLine>();
  readonly #closesLinesAtExit: boolean;

  /** @param closesLinesAtExit conmon ends an unfinished line with an empty record when the container exits. */
  constructor(closesLinesAtExit: boolean) {
    this.#closesLinesAtExit = closesLinesAtExit;
  }

  /** Whether an unfinished line started at or before `timeMs`. */
  hasLineFrom(timeMs: number): boolean {
    return [...this.#open.values()].some((line) => !line.hasBareNewline && line.first.timeMs <= timeMs);
  }

  /** Returns the lines, or parts of overlong lines, that the record completes. */
  add(record: LogRecord): LogRecord[] {
    const previous = this.#open.get(record.stream);
    if (previous?.hasBareNewline === true) {
      return [...this.#close(previous, true), ...this.add(record)];
    }
    const isEnd = endsLine(record);
    if (previous === undefined && isEnd) {
      return [record];
    }
    const line = previous ?? this.#begin(record);
    line.lastMs = record.timeMs;
    if (this.#closesLinesAtExit && isEnd && record.data.length === 1) {
      line.hasBareNewline = true;
      return [];
    }
    const parts = append(line, isEnd ? record.data.subarray(0, -1) : record.data);
    return isEnd ? [...parts, ...this.#close(line, true)] : parts;
  }

  /** Returns the text of the unfinished lines that have not grown for `holdMs`. The reader has reached the end of the log. */
  idle(nowMs: number, holdMs: number): LogRecord[] {
    return [...this.#open.values()].flatMap((line) => {
      // A clock that was set back must not hold a line.
      const ageMs = Math.abs(nowMs - line.lastMs);
      if (line.hasBareNewline && ageMs >= EXIT_WAIT_MS) {
        return this.#close(line, true);
      }
      return ageMs >= holdMs ? takeCharacters(line, line.bytes) : [];
    });
  }

  /** Returns all unfinished lines. After an exit, it drops the newline that conmon added. */
  flush(hasExited: boolean): LogRecord[] {
    return [...this.#open.values()].flatMap((line) => this.#close(line, line.hasBareNewline && !hasExited));
  }

  #begin(first: LogRecord): OpenLine {
    const line = { first, chunks: [], bytes: 0, lastMs: 0, isContinuation: false, hasBareNewline: false };
    this.#open.set(first.stream, line);
    return line;
  }

  #close(line: OpenLine, hasNewline: boolean): LogRecord[] {
    this.#open.delete(line.first.stream);
    return partOf(line, Buffer.concat(hasNewline ? [...line.chunks, NEWLINE] : line.chunks));
  }
}

/** Adds text to a line. Returns a part of the line if it has exceeded the limit. */
function append(line: OpenLine, text: Buffer): LogRecord[] {
  line.chunks.push(text);
  line.bytes += text.length;
  if (line.chunks.length > CHUNKS_MAX) {
    line.chunks = [Buffer.concat(line.chunks)];
  }
  return line.bytes > LINE_BYTES_MAX ? takeCharacters(line, LINE_BYTES_MAX) : [];
}

/** Removes up to `bytesMax` from the start of a line, without splitting a UTF-8 character. */
function takeCharacters(line: OpenLine, bytesMax: number): LogRecord[] {
  const text = Buffer.concat(line.chunks);
  const end = characterBoundary(text, bytesMax);
  line.chunks = [Buffer.from(text.subarray(end))];
  line.bytes = text.length - end;
  return partOf(line, text.subarray(0, end));
}

function partOf(line: OpenLine, data: Buffer): LogRecord[] {
  if (data.length === 0) {
    return [];
  }
  const part = { ...line.first, data, ...(line.isContinuation ? { isContinuation: true } : {}) };
  line.isContinuation = true;
  return [part];
}

/** Returns `end`, or the start of the character that `end` would split. */
export function characterBoundary(text: Buffer, end: number): number {
  for (let back = 1; back <= Math.min(3, end); back += 1) {
    const byte = text[end - back] ?? 0;
    // The number of leading one bits: 0 for ASCII, 1 inside a character, otherwise the character's length.
    const ones = Math.clz32(~(byte << 24));
    if (ones !== 1) {
      return ones > back ? end - back : end;
    }
  }
  return end;
}
