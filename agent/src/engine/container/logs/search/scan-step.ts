import { LevelCounts, LogPage, compareNs, latestNs, nextNs } from '@skep/model/log-search';

import type { ScanQuery, ScanResult } from '../../../api/log-scan.ts';
import { BlockScanner, type CompiledQuery, type UnmarkedLine } from './block-scanner.ts';
import type { LogBytes } from './log-bytes.ts';
import { Records } from './records.ts';

/** A step ends only between blocks. Smaller ones spend more of their time on context. */
const BLOCK_BYTES = 512 * 1024;
const PROBE_BYTES = 2 * 1024;

/** What remains of a scan: the bytes before `end`, whose lines are older than `fromNs`. */
export interface ScanPosition {
  readonly end: number;
  readonly fromNs: string;
}

export interface StepOptions {
  readonly end: number;
  readonly limit: number;
  /** Checked after each block. */
  readonly shouldYield: () => boolean;
  readonly blockBytes?: number;
}

/**
 * Returns where a scan starts. A line is stored when it ends but has the time of its start, so the times in a log are only
 * nearly sorted. The scan therefore starts some blocks behind the end of the range.
 */
export function startOfScan(log: LogBytes, query: ScanQuery, blockBytes = BLOCK_BYTES): ScanPosition {
  let [low, high] = [0, log.size];
  const { beforeNs } = query;
  if (beforeNs !== undefined) {
    while (high - low > blockBytes) {
      const middle = Math.floor((low + high) / 2);
      const isLater = compareNs(newestBefore(log, log.recordStart(middle)) ?? '0', beforeNs) >= 0;
      [low, high] = isLater ? [low, middle] : [middle, high];
    }
  }
  return positionAt(log, log.recordStart(high + 2 * blockBytes), query);
}

/** Scans blocks backwards from `end`, until it has enough lines or must yield. */
export function scanStep(
  log: LogBytes,
  compiled: CompiledQuery,
  options: StepOptions,
): ScanResult & ScanPosition {
  const { limit, shouldYield, blockBytes = BLOCK_BYTES } = options;
  const counts = new LevelCounts();
  let lines: UnmarkedLine[] = [];
  let { end } = options;
  let chars = 0;
  let position: ScanPosition;
  do {
    const start = log.recordStart(end - blockBytes);
    const found: UnmarkedLine[] = [];
    new BlockScanner(compiled, counts, (line) => limit > 0 && found.push(line)).scan(log, start, end);
    lines = [...lines, ...found.reverse()];
    chars += found.reduce((sum, { text }) => sum + text.length, 0);
    position = positionAt(log, start, compiled.query);
    ({ end } = position);
  } while (position.fromNs !== '0' && lines.length <= limit && chars < BLOCK_BYTES && !shouldYield());
  const page = new LogPage<UnmarkedLine>(limit);
  page.add(lines);
  const newest = page.take('0');
  // The next older line shows the caller that the page has a successor.
  const next = lines.find(({ tsNs }) => compareNs(tsNs, page.fromNs) < 0);
  return {
    ...position,
    lines: [...newest, ...(next === undefined ? [] : [next])].map((line) => ({
      ...line,
      marks: compiled.matcher.marksIn(line.text),
    })),
    histogram: counts.toHistogram(),
  };
}

function positionAt(log: LogBytes, end: number, { sinceNs = '0', beforeNs }: ScanQuery): ScanPosition {
  if (end === 0) {
    return { end, fromNs: '0' };
  }
  const newestNs = newestBefore(log, end);
  if (newestNs !== undefined && compareNs(newestNs, sinceNs) < 0) {
    return { end, fromNs: '0' };
  }
  // Damaged records have no time, so the lines before them can have any.
  const fromNs = newestNs === undefined ? `${String(Date.now())}999999` : nextNs(newestNs);
  return { end, fromNs: beforeNs !== undefined && compareNs(beforeNs, fromNs) < 0 ? beforeNs : fromNs };
}

/** Returns the latest time among the last records before an offset. */
function newestBefore(log: LogBytes, offset: number): string | undefined {
  const records = new Records(log.text(log.recordStart(offset - PROBE_BYTES), offset));
  const times: string[] = [];
  for (let start = 0, end = records.text.indexOf('\n'); end !== -1; end = records.text.indexOf('\n', start)) {
    times.push(records.parse(start, end)?.tsNs ?? '0');
    start = end + 1;
  }
  const newestNs = latestNs(times);
  return newestNs === '0' ? undefined : newestNs;
}
