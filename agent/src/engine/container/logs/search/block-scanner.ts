import {
  LogMatcher,
  compareNs,
  inheritsLevel,
  logLevelAfter,
  type LevelCounts,
  type LogLevel,
} from '@skep/model/log-search';

import type { MatchedLine, ScanQuery } from '../../../api/log-scan.ts';
import { LINE_BYTES_MAX } from '../log-line-joiner.ts';
import type { LogBytes } from './log-bytes.ts';
import { compilePrefilter } from './prefilter.ts';
import { Records, type StoredRecord } from './records.ts';

/** The pieces of a line are joined if the other stream wrote less than this between them. */
const GAP_BYTES_MAX = 32 * 1024;
/** V8 gives each string above 128 KiB its own memory pages, which costs several times more than searching it. */
const TEXT_BYTES = 112 * 1024;

export type UnmarkedLine = Omit<MatchedLine, 'marks'>;

/** A line whose last piece has not been read. */
interface OpenLine {
  readonly first: StoredRecord;
  /** The line starts in the block, and no part of it has matched yet. */
  isWanted: boolean;
  pieces: Buffer[];
  bytes: number;
  /** The offset behind its latest piece. */
  end: number;
}

/** A query, compiled once for all blocks. */
export class CompiledQuery {
  readonly query: ScanQuery;
  readonly matcher: LogMatcher;
  readonly prefilters: Readonly<Record<'json' | 'raw', RegExp | undefined>>;

  constructor(query: ScanQuery) {
    this.query = query;
    this.matcher = new LogMatcher(query.filter);
    this.prefilters = {
      json: compilePrefilter(query.filter, true),
      raw: compilePrefilter(query.filter, false),
    };
  }
}

/**
 * Finds the matching lines that start in one block of a log. It parses only the records in whose bytes the prefilter
 * finds a candidate, and those for which the prefilter is unreliable: pieces of lines, and lines with color codes.
 */
export class BlockScanner {
  readonly #compiled: CompiledQuery;
  readonly #counts: LevelCounts;
  readonly #onMatch: (line: UnmarkedLine) => void;
  readonly #open = new Map<StoredRecord['stream'], OpenLine>();
  #records = new Records('');
  /** The level of the latest parsed line, and the index behind the latest parsed record. */
  #level: LogLevel | null = null;
  #parsedTo = 0;

  /** `onMatch` receives the lines oldest first. */
  constructor(compiled: CompiledQuery, counts: LevelCounts, onMatch: (line: UnmarkedLine) => void) {
    this.#compiled = compiled;
    this.#counts = counts;
    this.#onMatch = onMatch;
  }

  /** `start` and `end` are offsets of records. It reads before them for context, and behind them to finish lines. */
  scan(log: LogBytes, start: number, end: number): void {
    const textBytes = Math.min(TEXT_BYTES, end - start);
    let from = log.recordStart(start - GAP_BYTES_MAX - 1);
    while (from < end || (from < log.size && [...this.#open.values()].some(({ isWanted }) => isWanted))) {
      const to = log.endOfRecords(from, from < end ? Math.min(textBytes, end - from) : textBytes);
      this.#scanText(log.text(from, to), from, { start, end });
      this.#level = this.#levelBefore(to - from);
      from = to;
    }
    this.#open.forEach((line) => this.#close(line));
  }

  #scanText(text: string, offset: number, block: { readonly start: number; readonly end: number }): void {
    const records = new Records(text);
    this.#records = records;
    this.#parsedTo = 0;
    const prefilter = this.#compiled.prefilters[records.isJson ? 'json' : 'raw'];
    const escape = records.isJson ? String.raw`\u001b` : '\u001B';
    // The indexes of the next candidate and the next color code.
    let [candidate, color] = [-1, -1];
    for (
      let start = 0, end = text.indexOf('\n');
      end !== -1;
      start = end + 1, end = text.indexOf('\n', start)
    ) {
      if (candidate < start) {
        candidate = prefilter === undefined ? start : indexOfMatch(prefilter, text, start);
      }
      if (color < start) {
        color = orEnd(text.indexOf(escape, start), text);
      }
      const isOwn = offset + start >= block.start && offset + start < block.end;
      const mayMatch = isOwn && (candidate < end || color < end);
      if (mayMatch || this.#open.size > 0 || !records.isComplete(start, end)) {
        this.#take(start, end, offset, isOwn);
      }
    }
  }

  #take(start: number, end: number, offset: number, isOwn: boolean): void {
    const record = this.#records.parse(start, end);
    if (record === undefined) {
      return;
    }
    if (this.#parsedTo < start && (record.isPartial || inheritsLevel(record.text))) {
      this.#level = this.#levelBefore(start);
    }
    this.#parsedTo = end + 1;
    if (this.#open.size === 0 && !record.isPartial) {
      this.#finish(record, record.text, isOwn);
      return;
    }
    for (const line of this.#open.values()) {
      if (offset + start - line.end > GAP_BYTES_MAX) {
        this.#close(line);
      }
    }
    const line = this.#open.get(record.stream) ?? {
      first: record,
      isWanted: isOwn,
      pieces: [],
      bytes: 0,
      end: 0,
    };
    this.#open.set(record.stream, line);
    line.end = offset + end + 1;
    this.#append(line, record);
  }

  #append(line: OpenLine, { data, text, isPartial }: StoredRecord): void {
    const piece = data ?? Buffer.from(text);
    line.pieces.push(piece);
    line.bytes += piece.length;
    if (!isPartial) {
      this.#close(line);
    } else if (line.bytes > LINE_BYTES_MAX) {
      // An overlong line is searched in parts, and its first matching part represents it.
      line.isWanted &&= !this.#finish(line.first, Buffer.concat(line.pieces).toString(), true);
      line.pieces = [];
      line.bytes = 0;
    }
  }

  #close({ first, pieces, isWanted }: OpenLine): void {
    this.#open.delete(first.stream);
    this.#finish(first, Buffer.concat(pieces).toString(), isWanted);
  }

  /** Returns the level of the line before an index, from the records that were skipped. */
  #levelBefore(index: number): LogLevel | null {
    const records = this.#records;
    for (let end = index - 1; end > this.#parsedTo;) {
      const start = records.text.lastIndexOf('\n', end - 1) + 1;
      const record = records.parse(start, end);
      if (record !== undefined && !inheritsLevel(record.text)) {
        return logLevelAfter(null, record.text);
      }
      end = start - 1;
    }
    return this.#level;
  }

  /** Returns whether the line was a match. */
  #finish({ tsNs, timeMs, stream }: StoredRecord, text: string, isWanted: boolean): boolean {
    const { matcher, query } = this.#compiled;
    const level = logLevelAfter(this.#level, text);
    this.#level = level;
    const isMatch =
      isWanted &&
      (query.sinceNs === undefined || compareNs(tsNs, query.sinceNs) >= 0) &&
      (query.beforeNs === undefined || compareNs(tsNs, query.beforeNs) < 0) &&
      matcher.matchesLevel(level) &&
      matcher.matchesText(text);
    if (isMatch) {
      this.#counts.add(timeMs, level);
      this.#onMatch({ tsNs, stream, level, text });
    }
    return isMatch;
  }
}

function indexOfMatch(regex: RegExp, text: string, from: number): number {
  regex.lastIndex = from;
  return regex.exec(text)?.index ?? text.length;
}

function orEnd(index: number, text: string): number {
  return index === -1 ? text.length : index;
}
