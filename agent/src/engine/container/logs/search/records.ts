import { millisecondsOf } from '@skep/model/log-search';

import { toEpochNanoseconds } from '../../../api/log-time.ts';
import { parseLogLine } from '../log-record.ts';

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const LETTER_F = 0x46;
const LETTER_N = 0x6e;
const LETTER_S = 0x73;

const JSON_START = '{"log":"';
const JSON_STREAM = '","stream":"';
const JSON_TIME = '"time":"';
/** The length of `2026-01-31T10:00:00.123456789Z`, and of its part before the fraction. */
const TIME_LENGTH = 30;
const SECONDS_LENGTH = 19;
const NEEDS_DECODING = /[\\\u0080-\u00FF]/;

/** A line, or a piece of one. */
export interface StoredRecord {
  readonly tsNs: string;
  readonly timeMs: number;
  readonly stream: 'stdout' | 'stderr';
  /** Without the newline. */
  readonly text: string;
  /** Set for a piece that no newline follows. */
  readonly isPartial: boolean;
  /** The bytes of the text, if it was not plain. A character can span two pieces. */
  readonly data?: Buffer;
}

/** Parses the records in a part of a log file. `start` is the index of a record, and `end` that of its newline. */
export class Records {
  readonly text: string;
  readonly isJson: boolean;
  /** JSON: the distance from the text's closing quote to the end. Raw: the length of the time. Both rarely change. */
  #fieldLength = 0;
  #second = { text: '?', ms: 0, digits: '' };

  /** @param text complete records as Latin-1. */
  constructor(text: string) {
    this.text = text;
    this.isJson = text.startsWith('{');
  }

  /** Whether a record is certainly a complete line in the expected format. It reads only a few characters. */
  isComplete(start: number, end: number): boolean {
    const { text } = this;
    if (!this.isJson) {
      const space = start + this.#fieldLength;
      return (
        space + 9 < end && text.charCodeAt(space + 1) === LETTER_S && text.charCodeAt(space + 8) === LETTER_F
      );
    }
    const quote = end - this.#fieldLength;
    return (
      quote > start &&
      text.charCodeAt(quote) === QUOTE &&
      text.charCodeAt(quote + 1) === COMMA &&
      text.charCodeAt(quote + 3) === LETTER_S &&
      text.charCodeAt(quote - 1) === LETTER_N &&
      text.charCodeAt(quote - 2) === BACKSLASH &&
      text.charCodeAt(quote - 3) !== BACKSLASH
    );
  }

  /** Returns undefined for a damaged record. */
  parse(start: number, end: number): StoredRecord | undefined {
    return (
      (this.isComplete(start, end) ? this.#parsePlain(start, end) : undefined) ?? this.#parseAny(start, end)
    );
  }

  /** Slices the fields out of a record whose text is ASCII without escapes, which is several times faster. */
  #parsePlain(start: number, end: number): StoredRecord | undefined {
    const { text: bytes, isJson } = this;
    const timeAt = isJson ? end - TIME_LENGTH - 2 : start;
    const streamAt = isJson ? end - this.#fieldLength + JSON_STREAM.length : start + TIME_LENGTH + 1;
    const text = isJson
      ? bytes.slice(start + JSON_START.length, end - this.#fieldLength - 2)
      : bytes.slice(streamAt + 'stdout F '.length, end);
    const isFramed =
      !isJson ||
      (bytes.startsWith(JSON_START, start) &&
        bytes.startsWith(JSON_TIME, timeAt - JSON_TIME.length) &&
        !text.includes('"'));
    if (!isFramed || bytes[timeAt + TIME_LENGTH - 1] !== 'Z' || NEEDS_DECODING.test(text)) {
      return undefined;
    }
    if (!bytes.startsWith(this.#second.text, timeAt)) {
      const second = bytes.slice(timeAt, timeAt + SECONDS_LENGTH);
      const ms = Date.parse(`${second}Z`);
      this.#second = { text: second, ms, digits: String(ms / 1000) };
    }
    const fraction = bytes.slice(timeAt + SECONDS_LENGTH + 1, timeAt + TIME_LENGTH - 1);
    const timeMs = this.#second.ms + Math.floor(Number(fraction) / 1e6);
    const stream = bytes.startsWith('stderr', streamAt) ? 'stderr' : 'stdout';
    return timeMs > 0
      ? { tsNs: this.#second.digits + fraction, timeMs, stream, text, isPartial: false }
      : undefined;
  }

  #parseAny(start: number, end: number): StoredRecord | undefined {
    const line = this.text.slice(start, end);
    const record = parseLogLine(Buffer.from(line, 'latin1'));
    if (record === undefined) {
      return undefined;
    }
    this.#fieldLength = this.isJson ? line.length - line.indexOf(JSON_STREAM) : line.indexOf(' ');
    const isPartial = record.data.at(-1) !== 0x0a;
    const data = isPartial ? record.data : record.data.subarray(0, -1);
    const tsNs = toEpochNanoseconds(record.timestamp);
    return {
      tsNs,
      timeMs: millisecondsOf(tsNs),
      stream: record.stream,
      text: data.toString(),
      isPartial,
      data,
    };
  }
}
