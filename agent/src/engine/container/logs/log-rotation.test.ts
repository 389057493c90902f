import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { hardLimit, logLimits, rotateDirectLog } from './log-rotation.ts';

test.each([
  [undefined, undefined],
  [{ driver: 'json-file' }, undefined],
  [{ options: { 'max-size': '-1' } }, undefined],
  [{ options: { 'max-size': '1k' } }, { bytesMax: 1024, filesMax: 1 }],
  [{ options: { 'max-size': '1m', 'max-file': '3' } }, { bytesMax: 1024 ** 2, filesMax: 3 }],
  [{ options: { 'max-file': '3' } }, undefined],
  // Docker's `local` driver has default limits.
  [{ driver: 'local' }, { bytesMax: 20 * 1024 ** 2, filesMax: 5 }],
  [{ driver: 'local', options: { 'max-size': '-1' } }, undefined],
])('the limits of %o', (logging, limits) => {
  expect(logLimits(logging)).toEqual(limits);
});

test('the hard limit is the total size of all files', () => {
  expect(hardLimit({ bytesMax: 100, filesMax: 3 })).toBe(300);
});

test.each([
  [5, 3, { ctl: '', log: 'new\n', 'log.1': 'mid\n', 'log.2': 'old\n' }],
  [4, 3, { ctl: '2 0 0\n', 'log.1': 'new\n', 'log.2': 'mid\n' }],
])('a direct log with a limit of %i bytes and %i files', async (bytesMax, filesMax, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-rotation-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => join(directory, name);
  for (const [name, text] of Object.entries({ ctl: '', log: 'new\n', 'log.1': 'mid\n', 'log.2': 'old\n' })) {
    writeFileSync(at(name), text);
  }
  await rotateDirectLog(at('log'), at('ctl'), { bytesMax, filesMax });
  const files = readdirSync(directory).map((name) => [name, readFileSync(at(name), 'utf8')] as const);
  expect(Object.fromEntries(files)).toEqual(expected);
});
