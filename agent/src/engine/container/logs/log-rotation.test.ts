import { mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { LogRotation, hardLimit, logLimits } from './log-rotation.ts';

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

describe('rotated files that exceed the limit', () => {
  const oversized = 'line 1\nline 2\nline 3\nline 4\n';
  let directory: string;
  let rotation: LogRotation;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'log-rotation-'));
    rotation = new LogRotation((_id, error) => {
      throw error;
    });
  });

  afterEach(() => {
    rotation.close();
    rmSync(directory, { recursive: true });
  });

  async function check(
    files: Record<string, string>,
    limits = { bytesMax: 10, filesMax: 3 },
  ): Promise<Record<string, string>> {
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(directory, name), text);
    }
    const log = { path: join(directory, 'log'), controlPath: '/dev/null' };
    // The engine's next periodic check can begin while this one still copies.
    await Promise.all([rotation.check('id', log, limits), rotation.check('id', log, limits)]);
    return Object.fromEntries(
      readdirSync(directory, { withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ name }) => [name, readFileSync(join(directory, name), 'utf8')]),
    );
  }

  test('are trimmed even if no rotation is due, as after a restart of the agent', async () => {
    expect(await check({ log: 'new\n', 'log.1': oversized, 'log.1.new': 'li', 'log.2': 'old\n' })).toEqual({
      log: 'new\n',
      'log.1': 'line 3\nline 4\n',
    });
  });

  test('stay until conmon has reopened the log, and are trimmed then', async () => {
    expect(await check({ 'log.1': oversized })).toEqual({ 'log.1': oversized });
    expect(await check({ log: '' })).toEqual({ log: '', 'log.1': 'line 3\nline 4\n' });
  });

  test('lose their oldest lines first', async () => {
    expect(await check({ log: '', 'log.1': 'line 5\n', 'log.2': oversized })).toEqual({
      log: '',
      'log.1': 'line 5\n',
      'log.2': 'line 4\n',
    });
  });

  test('are deleted and rotated even if the disk is too full for the shorter copy', async () => {
    symlinkSync('/dev/full', join(directory, 'log.1.new'));
    const files = { log: oversized, 'log.1': oversized, 'log.2': 'old\n', 'log.3': 'older\n' };
    await expect(check(files, { bytesMax: 5, filesMax: 4 })).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(readdirSync(directory)).toEqual(['log.1', 'log.2']);
  });
});
