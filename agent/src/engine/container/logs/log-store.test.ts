import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { renameat2 } from '@skep/io/libc/file';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { closeLogFiles, openLogFiles } from './log-file.ts';
import type { LogOrigin } from './log-settings.ts';
import { LogStore } from './log-store.ts';

vi.mock('@skep/io/libc/file', { spy: true });
vi.mock('node:fs/promises', { spy: true });

const TIME = '2026-01-01T00:00:00.000000001Z';
let directory = '';
const at = (name: string): string => join(directory, name);

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-store-'));
});

afterEach(() => {
  vi.resetAllMocks();
  rmSync(directory, { recursive: true });
});

/** Writes the numbers from 0, each to a new file. */
async function rotate(filesMax: number, count: number): Promise<void> {
  const log = { path: at('log'), format: 'raw', limits: { bytesMax: 1, filesMax } } as const;
  const store = new LogStore(log, { options: {}, attributes: {} } as LogOrigin, undefined);
  store.enqueue(
    Array.from({ length: count }, (_, n) => ({ stream: 'stdout', time: TIME, bytes: String(n) })),
  );
  await store.flush(() => undefined);
}

const contents = (): string[] =>
  readdirSync(directory)
    .sort()
    .map((name) => readFileSync(at(name), 'utf8').replace(`${TIME} stdout F`, name).trim());

test.each([
  [1, ['log 99']],
  [3, ['log 99', 'log.1 98', 'log.2 97']],
])('with max-file=%d, a shipper finds the log at any time during a rotation', async (filesMax, expected) => {
  writeFileSync(at('log'), '');
  const script = 'echo; while [ -e log ]; do [ -e stop ] && exit 0; done; exit 1';
  const shipper = spawn('sh', ['-c', script], { cwd: directory });
  const exited = once(shipper, 'exit');
  await once(shipper.stdout, 'data');
  await rotate(filesMax, 100);
  expect(contents()).toEqual(expected);
  writeFileSync(at('stop'), '');
  expect(await exited).toEqual([0, null]);
});

test.each([
  [1, ['log 3']],
  [2, ['log 3', 'log.1 2']],
])('with max-file=%d, rotates on a file system without RENAME_EXCHANGE', async (filesMax, expected) => {
  vi.mocked(renameat2).mockReturnValue(-1);
  await rotate(filesMax, 4);
  expect(contents()).toEqual(expected);
});

test('a reader does not take the next file for a rotated one', async () => {
  writeFileSync(at('log'), 'current');
  writeFileSync(at('log.1'), '');
  const [current, next] = [await open(at('log')), await open(at('log.1'))];
  renameSync(at('log.1'), at('log'));
  vi.mocked(open).mockResolvedValueOnce(current).mockResolvedValueOnce(next);
  const files = await openLogFiles(at('log'));
  const heads = await Promise.all(files.map(async (file) => String(await file.head(10))));
  await closeLogFiles(files);
  expect(heads).toEqual(['current']);
});
