import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';

import {
  LOG_LEVELS,
  LogMatcher,
  escapeRegex,
  logLevelAfter,
  patternError,
  type LogLevel,
} from '@skep/model/log-search';

import type { ScanQuery } from '../../../api/log-scan.ts';
import { CompiledQuery } from './block-scanner.ts';
import { LogBytes } from './log-bytes.ts';
import { compilePrefilter } from './prefilter.ts';
import { scanStep, startOfScan } from './scan-step.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-scan-'));
afterAll(() => rmSync(folder, { recursive: true }));

const START_MS = 1_700_000_000_000;
const WORDS = [
  ...[
    'ab',
    'AB',
    'n',
    ' ',
    '  at ',
    'ERROR ',
    'WARN ',
    '"',
    '\\',
    '\\n',
    '\t',
    '","stream":"',
    'stdout',
    '.*',
  ],
  ...['é', 'É', 'σ', 'ς', 'Σ', 'µ', 'μ', '日本', '😀', '\u001b[31m', '\u001b[0m'],
];
const SYNTAX = [
  '|',
  '?',
  '*',
  '+',
  '{0,2}',
  '{2}',
  '(',
  ')',
  '(?:',
  '(?!',
  '[^a]',
  '[|(]',
  '.',
  '\\w',
  '\\b',
  '\\x61',
  '^',
  '$',
];

const textOf = (parts: fc.Arbitrary<string>, maxLength: number): fc.Arbitrary<string> =>
  fc.array(parts, { maxLength }).map((each) => each.join(''));
/** Some words are more frequent, so that patterns of several words match too. */
const word = fc.oneof(
  fc.constantFrom('ab', '\\n', '\u001b[0m', '  at ', 'ERROR '),
  fc.constantFrom(...WORDS),
);
const regex = textOf(
  fc.oneof(word.map(escapeRegex), word.map(escapeRegex), fc.constantFrom(...SYNTAX)),
  5,
).filter((pattern) => patternError({ pattern, isRegex: true }) === undefined);
const filters = fc
  .tuple(
    fc.oneof(
      fc.record({ pattern: textOf(word, 2) }),
      fc.record({ pattern: regex, isRegex: fc.constant(true) }),
    ),
    fc.record({
      isCaseSensitive: fc.boolean(),
      levels: fc.option(fc.subarray([...LOG_LEVELS]), { nil: undefined, freq: 2 }),
    }),
  )
  .map(([pattern, options]) => ({ ...pattern, ...options }));

/** A line, stored in one or more pieces. `inner` is a line of the other stream before its last piece. */
const lines = fc.record({
  stream: fc.constantFrom('stdout', 'stderr'),
  pieces: fc.oneof(
    { weight: 4, arbitrary: fc.tuple(textOf(word, 6)) },
    fc.array(textOf(word, 3), { minLength: 2, maxLength: 4 }),
  ),
  inner: fc.option(textOf(word, 3), { nil: undefined, freq: 2 }),
});
const formats = fc.constantFrom('json', 'attrs', 'raw', 'conmon');

function record(format: string, atMs: number, stream: string, text: string, isLast: boolean): string {
  const time = new Date(atMs).toISOString().replace('Z', format === 'conmon' ? '000000+00:00' : '000000Z');
  const attrs = format === 'attrs' ? { attrs: { tag: 'ab\n' } } : {};
  return format === 'json' || format === 'attrs'
    ? `${JSON.stringify({ log: isLast ? `${text}\n` : text, stream, ...attrs, time })}\n`
    : `${time} ${stream} ${isLast ? 'F' : 'P'} ${text}\n`;
}

/** Scans records that are spread over three files, in the smallest possible steps. */
function scan(
  records: readonly string[],
  query: ScanQuery,
  blockBytes: number,
): { found: string[]; count: number } {
  const third = Math.ceil(records.length / 3);
  const files = [0, 1, 2].map((index) => {
    const data = Buffer.from(records.slice(index * third, (index + 1) * third).join(''));
    writeFileSync(join(folder, String(index)), data);
    return { fd: openSync(join(folder, String(index)), 'r'), bytes: data.length };
  });
  const log = new LogBytes(files);
  const compiled = new CompiledQuery(query);
  const found: string[] = [];
  let count = 0;
  for (let position = startOfScan(log, query, blockBytes); position.fromNs !== '0';) {
    const step = scanStep(log, compiled, {
      end: position.end,
      limit: 1_000,
      blockBytes,
      shouldYield: () => true,
    });
    for (const { tsNs, stream, level, text } of step.lines) {
      // The caller has released all lines from the previous position on.
      expect(BigInt(tsNs)).toBeLessThan(BigInt(position.fromNs));
      found.push(JSON.stringify([tsNs, stream, level, text]));
    }
    count += step.histogram?.bars.flat().reduce((sum, each) => sum + each, 0) ?? 0;
    position = step;
  }
  files.forEach(({ fd }) => closeSync(fd));
  return { found, count };
}

test('the scan finds the same lines as a match of every line', () => {
  const bound = fc.option(fc.nat(40), { nil: undefined, freq: 2 });
  const input = fc.record({
    written: fc.array(lines, { maxLength: 40, size: 'max' }),
    format: formats,
    filter: filters,
    since: bound,
    before: bound,
    blockBytes: fc.integer({ min: 400, max: 3_000 }),
  });
  fc.assert(
    fc.property(input, ({ written, format, filter, since, before, blockBytes }) => {
      const nsOf = (index: number): string => `${String(START_MS + index * 400)}000000`;
      const matcher = new LogMatcher(filter);
      const records: string[] = [];
      const expected: string[] = [];
      let level: LogLevel | null = null;
      const completed = (index: number, stream: string, text: string): void => {
        level = logLevelAfter(level, text);
        const isInRange = index >= (since ?? 0) && index < (before ?? Infinity);
        if (isInRange && matcher.matchesLevel(level) && matcher.matchesText(text)) {
          expected.push(JSON.stringify([nsOf(index), stream, level, text]));
        }
      };
      for (const [index, { stream, pieces, inner }] of written.entries()) {
        const atMs = START_MS + index * 400;
        const other = stream === 'stdout' ? 'stderr' : 'stdout';
        records.push(...pieces.slice(0, -1).map((piece) => record(format, atMs, stream, piece, false)));
        if (inner !== undefined) {
          records.push(record(format, atMs, other, inner, true));
          completed(index, other, inner);
        }
        records.push(record(format, atMs, stream, pieces.at(-1) ?? '', true));
        completed(index, stream, pieces.join(''));
      }
      const [sinceNs, beforeNs] = [since, before].map((index) =>
        index === undefined ? undefined : nsOf(index),
      );
      const { found, count } = scan(records, { filter, sinceNs, beforeNs }, blockBytes);
      expect(found.toSorted()).toEqual(expected.toSorted());
      expect(count).toBe(expected.length);
    }),
    { numRuns: 500 },
  );
});

test('the prefilter accepts the bytes of every match', () => {
  const plain = textOf(
    word.filter((each) => !each.includes('\u001b')),
    6,
  );
  fc.assert(
    fc.property(filters, fc.array(plain, { minLength: 20 }), fc.boolean(), (filter, texts, isJson) => {
      const matcher = new LogMatcher(filter);
      const prefilter = compilePrefilter(filter, isJson) ?? /^/;
      const missed = texts.filter((text) => {
        const bytes = Buffer.from(record(isJson ? 'json' : 'raw', START_MS, 'stderr', text, true)).toString(
          'latin1',
        );
        return matcher.matchesText(text) && bytes.search(prefilter) === -1;
      });
      expect(missed).toEqual([]);
    }),
    { numRuns: 500 },
  );
});

test.each([
  [{ pattern: 'a.b' }, String.raw`a\.b`],
  [{ pattern: String.raw`time(d )?out \d+|refused?`, isRegex: true }, 'time|refuse'],
  [{ pattern: String.raw`error|\d+`, isRegex: true }, undefined],
])('the prefilter of %j is %s', (filter, source) => {
  expect(compilePrefilter(filter, true)?.source).toBe(source);
});

test('an overlong line is one match, and damaged records are skipped', () => {
  const piece = record('json', START_MS, 'stdout', 'needle '.repeat(2_000), false);
  const records = [
    `${'\0'.repeat(300_000)}\n`,
    ...Array.from({ length: 200 }, () => piece),
    record('json', START_MS, 'stdout', '', true),
    '{"log":"needle\n',
    record('json', START_MS + 1, 'stdout', 'an unfinished needle', false),
  ];
  const { found } = scan(records, { filter: { pattern: 'needle' } }, 512 * 1024);
  expect(found.map(({ length }) => Math.round(length / 1024 ** 2))).toEqual([0, 1]);
});

test.each([
  ['across a color code', ['nee\u001b[0mdle'], null],
  ['across pieces, of which the first ends like an escaped newline', ['x needle\\n', ' y'], null],
  ['with the level of a line that was skipped', ['  at needle'], 'E'],
])('finds a match %s', (_name, pieces, level) => {
  const before = ['first', 'ERROR failed', ...Array.from({ length: 30 }, () => '  at main')];
  const records = [
    ...before.map((text) => record('json', START_MS, 'stdout', text, true)),
    ...pieces.map((text, index) => record('json', START_MS, 'stdout', text, index === pieces.length - 1)),
  ];
  const { found } = scan(records, { filter: { pattern: pieces.length > 1 ? 'n y' : 'needle' } }, 400);
  expect(found).toEqual([JSON.stringify([`${String(START_MS)}000000`, 'stdout', level, pieces.join('')])]);
});
