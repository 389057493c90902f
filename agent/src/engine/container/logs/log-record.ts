import { isRecord, tryParseJson } from '@skep/kernel/json';

import type { LogRecord } from '../../api/container-api.ts';

const OPEN_BRACE = 0x7b;

/** Parses one line of a stored log, in Docker's JSON format or in conmon's. */
export function parseLogLine(line: Buffer): LogRecord | undefined {
  return line[0] === OPEN_BRACE ? parseJsonLine(line) : parseConmonLine(line);
}

function parseJsonLine(line: Buffer): LogRecord | undefined {
  const entry = tryParseJson(line.toString());
  const { log, stream, time } = isRecord(entry) ? entry : {};
  if (typeof log !== 'string' || typeof time !== 'string' || (stream !== 'stdout' && stream !== 'stderr')) {
    return undefined;
  }
  const timeMs = parseTimestampMs(time);
  return Number.isNaN(timeMs) ? undefined : { stream, timestamp: time, timeMs, data: Buffer.from(log) };
}

/** Parses `<time> <stream> <F or P> <text>`. P means that no newline followed the text. */
function parseConmonLine(line: Buffer): LogRecord | undefined {
  const first = line.indexOf(0x20);
  const second = line.indexOf(0x20, first + 1);
  const third = line.indexOf(0x20, second + 1);
  if (first <= 0 || second === -1 || third === -1) {
    return undefined;
  }
  const timestamp = line.toString('latin1', 0, first);
  const stream = line.toString('latin1', first + 1, second);
  const flag = line.toString('latin1', second + 1, third);
  const timeMs = parseTimestampMs(timestamp);
  if ((stream !== 'stdout' && stream !== 'stderr') || Number.isNaN(timeMs)) {
    return undefined;
  }
  const text = line.subarray(third + 1);
  const data = flag === 'P' ? Buffer.from(text) : Buffer.concat([text, Buffer.from('\n')]);
  return { stream, timestamp: toUtc(timestamp), timeMs, data };
}

/** Converts RFC 3339 with nanoseconds to fractional milliseconds since the epoch. */
export function parseTimestampMs(timestamp: string): number {
  const match = /^(.*?T\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)$/.exec(timestamp);
  if (match === null) {
    return Number.NaN;
  }
  return Date.parse(`${match[1] ?? ''}${match[3] ?? 'Z'}`) + Number(match[2] ?? '0') * 1000;
}

/** conmon writes local time with an offset; Docker's clients expect `Z`. */
export function toUtc(timestamp: string): string {
  if (timestamp.endsWith('Z')) {
    return timestamp;
  }
  if (timestamp.endsWith('+00:00')) {
    return `${timestamp.slice(0, -'+00:00'.length)}Z`;
  }
  const fraction = /\.\d+/.exec(timestamp)?.[0] ?? '.';
  const date = new Date(timestamp.replace(/\.\d+/, ''));
  const seconds = (Number.isNaN(date.getTime()) ? new Date(0) : date).toISOString().slice(0, 19);
  return `${seconds}${fraction.padEnd(10, '0')}Z`;
}
