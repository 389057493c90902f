import { z } from 'zod';

import { characterBoundary } from './log-line-joiner.ts';
import { toUtc } from './log-record.ts';

/** Docker splits longer lines. */
const MESSAGE_BYTES_MAX = 16 * 1024;
/** A line of the spool that separates two runs of a container. */
export const RESTART_MARK = 'restart';
/** A hole in the spool reads as NUL bytes. */
// oxlint-disable-next-line no-control-regex
const PREFIX = /\0*(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}[+-]\d\d:\d\d) (stdout|stderr) /y;

/** A line, or a part of a long or unfinished one. */
export interface LogMessage {
  readonly stream: 'stdout' | 'stderr';
  /** RFC 3339 in UTC with nine decimals. All parts of a line have the same time. */
  readonly time: string;
  /** The bytes as Latin-1, without the newline. Strings are much cheaper to slice and join than buffers. */
  readonly bytes: string;
  /** Absent for a line in one message. `ordinal` starts at 1. A newline follows the last part. */
  readonly part?: { readonly ordinal: number; readonly isLast: boolean };
}

/** A line whose end has not been read. */
export const OpenLine = z.object({
  stream: z.enum(['stdout', 'stderr']),
  time: z.string(),
  bytes: z.string(),
  /** The number of parts that were passed on. */
  parts: z.int(),
  /** It ended with a newline that conmon may have added at the container's exit. */
  hasBareNewline: z.boolean(),
});
export type OpenLine = z.infer<typeof OpenLine>;

/**
 * Which lines to pass on without waiting for more output: those whose newline proved to be the container's (`ended`),
 * also the text of unfinished ones (`all`), or everything because the container has exited (`exit`).
 */
export type Flush = 'ended' | 'all' | 'exit';

/** Converts conmon's records to Docker's messages: complete lines, in parts of at most 16 KiB. */
export class MessageSplitter {
  readonly #open = new Map<LogMessage['stream'], OpenLine>();
  readonly #closesLinesAtExit: boolean;

  constructor(open: readonly OpenLine[], closesLinesAtExit: boolean) {
    this.#closesLinesAtExit = closesLinesAtExit;
    this.#restore(open);
  }

  /** Returns a copy of the unfinished lines, from which another splitter can continue. */
  openLines(): OpenLine[] {
    return [...this.#open.values()].map((line) => ({ ...line }));
  }

  /** Takes complete records as Latin-1. Skips those that are damaged, as after a full disk. */
  add(records: string): LogMessage[] {
    const messages: LogMessage[] = [];
    // The records of one read by conmon have the same prefix.
    let known: { prefix: string; time: string; stream: LogMessage['stream'] } | undefined;
    for (let start = 0, end = records.indexOf('\n'); end !== -1; end = records.indexOf('\n', start)) {
      if (known === undefined || !records.startsWith(known.prefix, start)) {
        PREFIX.lastIndex = start;
        const [prefix, time = '', stream] = PREFIX.exec(records) ?? [];
        known =
          prefix === undefined
            ? undefined
            : { prefix, time: toUtc(time), stream: stream === 'stdout' ? 'stdout' : 'stderr' };
      }
      if (known !== undefined) {
        const flag = start + known.prefix.length;
        const message = { stream: known.stream, time: known.time, bytes: records.slice(flag + 2, end) };
        this.#addRecord(message, records[flag] === 'F', messages);
      } else if (records.slice(start, end) === RESTART_MARK) {
        messages.push(...this.flush('exit'));
      }
      start = end + 1;
    }
    if (this.#open.size > 0) {
      // A slice would keep all of `records` in memory.
      this.#restore(structuredClone(this.openLines()));
    }
    return messages;
  }

  flush(kind: Flush): LogMessage[] {
    const messages: LogMessage[] = [];
    for (const line of this.#open.values()) {
      if (kind === 'exit') {
        this.#open.delete(line.stream);
        takePart(line, line.bytes.length, messages);
      } else if (line.hasBareNewline) {
        this.#close(line, messages);
      } else if (kind === 'all') {
        takePart(line, boundary(line.bytes, line.bytes.length), messages);
      }
    }
    return messages;
  }

  /** Discards the unfinished lines. Returns how many of them had their newline already. */
  reset(): number {
    const ended = this.openLines().filter(({ hasBareNewline }) => hasBareNewline);
    this.#open.clear();
    return ended.length;
  }

  #restore(open: readonly OpenLine[]): void {
    for (const line of open) {
      this.#open.set(line.stream, { ...line });
    }
  }

  #addRecord(record: LogMessage, isEnd: boolean, messages: LogMessage[]): void {
    let line = this.#open.get(record.stream);
    if (line?.hasBareNewline === true) {
      this.#close(line, messages);
      line = undefined;
    }
    if (line === undefined && isEnd && record.bytes.length <= MESSAGE_BYTES_MAX) {
      messages.push(record);
      return;
    }
    line ??= { stream: record.stream, time: record.time, bytes: '', parts: 0, hasBareNewline: false };
    this.#open.set(line.stream, line);
    line.bytes += record.bytes;
    while (line.bytes.length > MESSAGE_BYTES_MAX) {
      takePart(line, boundary(line.bytes, MESSAGE_BYTES_MAX), messages);
    }
    if (isEnd && record.bytes === '' && this.#closesLinesAtExit) {
      line.hasBareNewline = true;
    } else if (isEnd) {
      this.#close(line, messages);
    }
  }

  #close({ stream, time, bytes, parts }: OpenLine, messages: LogMessage[]): void {
    this.#open.delete(stream);
    messages.push({ stream, time, bytes, ...(parts > 0 && { part: { ordinal: parts + 1, isLast: true } }) });
  }
}

function takePart(line: OpenLine, length: number, messages: LogMessage[]): void {
  if (length > 0) {
    const { stream, time, bytes } = line;
    line.parts += 1;
    line.bytes = bytes.slice(length);
    messages.push({
      stream,
      time,
      bytes: bytes.slice(0, length),
      part: { ordinal: line.parts, isLast: false },
    });
  }
}

/** Returns `end`, or the start of the UTF-8 character that `end` would split. */
function boundary(bytes: string, end: number): number {
  const tail = Buffer.from(bytes.slice(Math.max(0, end - 3), end), 'latin1');
  return end - tail.length + characterBoundary(tail, tail.length);
}

/** Decodes the bytes of a message. Invalid UTF-8 becomes U+FFFD. */
export function decodeBytes(bytes: string): string {
  return /[\x80-\xff]/.test(bytes) ? Buffer.from(bytes, 'latin1').toString() : bytes;
}

/** Returns the UTF-8 bytes of a text as Latin-1. */
export function encodeBytes(text: string): string {
  return Buffer.from(text).toString('latin1');
}
