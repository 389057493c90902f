import { appendFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';

import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import type { LogOptions, LogRecord } from '../../api/container-api.ts';
import { LINE_BYTES_MAX, LogLineJoiner } from './log-line-joiner.ts';
import { readLogs, type LogSource } from './log-reader.ts';

let directory = '';
let path = '';

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-lines-'));
  path = join(directory, 'log');
});
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

/** One record in conmon's format. A text that ends with a newline is a full record. */
function record(timeMs: number, text: string | Buffer, stream = 'stdout'): Buffer {
  const data = Buffer.from(text);
  const isFull = data.at(-1) === 0x0a;
  const prefix = `${new Date(timeMs).toISOString()} ${stream} ${isFull ? 'F' : 'P'} `;
  return Buffer.concat([Buffer.from(prefix), data, Buffer.from(isFull ? '' : '\n')]);
}

function recordsOf(text: string, stream = 'stdout'): Buffer[] {
  const data = Buffer.from(text);
  return Array.from({ length: Math.ceil(data.length / 8192) }, (_, index) =>
    record(index, data.subarray(index * 8192, (index + 1) * 8192), stream),
  );
}

const write = (...records: Buffer[]): void => writeFileSync(path, Buffer.concat(records));
const open = (options: LogOptions, source: Partial<LogSource> = {}) =>
  readLogs({ path, isLive: () => false, onEnd: () => () => undefined, ...source }, options);
const collect = (records: AsyncIterable<LogRecord>) =>
  Readable.from(records).toArray() as Promise<LogRecord[]>;
const read = async (options: LogOptions = {}, source: Partial<LogSource> = {}): Promise<string[]> =>
  (await collect(open(options, source))).map(({ data }) => data.toString());

test.each([{}, { tail: 1 }, { tail: 1, follow: true }, { tail: 1, stderr: false }, { sinceMs: 0 }])(
  'a long line with multi-byte characters is one line across a rotation: %o',
  async (options) => {
    const line = `${'€'.repeat(100_000)}\n`;
    const records = recordsOf(line);
    writeFileSync(`${path}.1`, Buffer.concat(records.slice(0, 20)));
    write(...records.slice(20));
    expect(await read(options)).toEqual([line]);
  },
);

test('since and until select complete lines by their start', async () => {
  write(
    record(1, 'a'),
    record(3, 'b\n'),
    record(4, 'c'),
    record(6, 'e\n', 'stderr'),
    record(7, 'd\n'),
    record(8, 'f\n'),
  );
  expect(await read({ sinceMs: 2, untilMs: 5 })).toEqual(['cd\n']);
  expect(await read({ untilMs: 5, tail: 1 })).toEqual(['cd\n']);
});

test('tail returns the last lines, however the streams are cut and interleaved', async () => {
  const piece = fc.tuple(fc.constantFrom('stdout', 'stderr'), fc.boolean());
  await fc.assert(
    fc.asyncProperty(fc.array(piece, { maxLength: 20 }), fc.nat(8), async (pieces, tail) => {
      const lines: string[] = [];
      const pending = { stdout: '', stderr: '' };
      const records = [...pieces, ['stdout', true] as const, ['stderr', true] as const].map(
        ([stream, isEnd], index) => {
          const text = `${String(index)},${isEnd ? '\n' : ''}`;
          pending[stream] += text;
          if (isEnd) {
            lines.push(pending[stream]);
            pending[stream] = '';
          }
          return record(index, text, stream);
        },
      );
      write(...records);
      expect(await read()).toEqual(lines);
      expect(await read({ tail })).toEqual(lines.slice(Math.max(0, lines.length - tail)));
    }),
    { numRuns: 60 },
  );
});

test('tail ignores a record that is still being written', async () => {
  write(record(1, 'a\n'), record(2, 'b\n'), record(3, 'c\n').subarray(0, 30));
  expect(await read({ tail: 1 })).toEqual(['b\n']);
});

test('splits a line above the limit at character boundaries', async () => {
  const atLimit = `${'x'.repeat(LINE_BYTES_MAX)}\n`;
  write(...recordsOf(atLimit));
  expect(await read({}, { closesLinesAtExit: false })).toEqual([atLimit]);
  const line = `${'€'.repeat(400_000)}\n`;
  write(...recordsOf(line));
  const parts = await collect(open({ tail: 1 }));
  expect(parts.map(({ isContinuation }) => isContinuation)).toEqual([undefined, true]);
  expect(parts.map(({ data }) => data.toString()).join('')).toBe(line);
});

test('a follower gets a prompt at once, and the rest of its line as a continuation', async () => {
  write(record(1, 'name: '));
  const lines = open({ follow: true }, { isLive: () => true });
  expect((await lines.next()).value).toMatchObject({ data: Buffer.from('name: ') });
  appendFileSync(path, record(2, 'ada\n'));
  expect((await lines.next()).value).toMatchObject({ data: Buffer.from('ada\n'), isContinuation: true });
  await lines.return(undefined);
});

test('an unfinished line is held for the requested time', () => {
  const joiner = new LogLineJoiner(true);
  joiner.add({ stream: 'stdout', timestamp: '', timeMs: 1000, data: Buffer.from('a') });
  expect(joiner.idle(5999, 5000)).toEqual([]);
  expect(joiner.idle(6000, 5000)).toMatchObject([{ data: Buffer.from('a') }]);
});

test('a line does not continue across a restart', async () => {
  write(record(1, 'a'), record(3, 'b\n'));
  expect(await read({}, { startedAtMs: () => 2 })).toEqual(['a', 'b\n']);
});

describe('an empty record after an unfinished line', () => {
  beforeEach(() => {
    write(record(1, 'abc'), record(2, '\n'));
  });

  test.each([{}, { follow: true }, { tail: 1 }])('is dropped at the end of a run: %o', async (options) => {
    expect(await read(options)).toEqual(['abc']);
  });

  test('is a newline while the container runs, before more output, and with an older conmon', async () => {
    expect(await read({}, { isLive: () => true })).toEqual(['abc\n']);
    expect(await read({}, { closesLinesAtExit: false })).toEqual(['abc\n']);
    appendFileSync(path, record(3, '\n'));
    expect(await read()).toEqual(['abc\n', '\n']);
  });
});

test('a follower gets all lines of a container that is removed once its log is open', async () => {
  write(...recordsOf('hello\n'));
  const onOpen = (): void => rmSync(dirname(path), { recursive: true });
  expect(await read({ follow: true, onOpen })).toEqual(['hello\n']);
  expect(existsSync(path)).toBe(false);
});
