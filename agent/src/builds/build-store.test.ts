import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import type { BuildRecord } from '@skep/model';

import { BuildStore, RECORDS_MAX } from './build-store.ts';

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'skep-build-store-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

const recordOf = (number: number, state: BuildRecord['state']): BuildRecord => ({
  ...{ id: `b${String(number)}`, kind: 'build', state, requestedBy: 'user:ann' },
  ...{ tags: [], images: [], startedAtMs: number },
});

test('after a restart, logs remain, a running build has failed, and its files are gone', async () => {
  const directory = newDirectory();
  const store = new BuildStore(directory);
  await store.save(recordOf(1, 'complete'), 'done\n');
  await store.save(recordOf(2, 'running'));
  mkdirSync(store.scratchOf('b2'));
  const restarted = new BuildStore(directory);
  expect(restarted.list().map(({ id, state }) => `${id} ${state}`)).toEqual(['b2 failed', 'b1 complete']);
  expect(restarted.logOf('b1')).toBe('done\n');
  expect(readdirSync(directory).sort()).toEqual(['b1.json', 'b1.log', 'b2.json']);
});

test('removes the oldest records and their logs, but not a running one', async () => {
  const directory = newDirectory();
  for (let number = 2; number <= RECORDS_MAX; number += 1) {
    writeFileSync(join(directory, `b${String(number)}.json`), JSON.stringify(recordOf(number, 'complete')));
  }
  const store = new BuildStore(directory);
  await store.save(recordOf(0, 'running'));
  await store.save(recordOf(1, 'failed'), 'log');
  await store.save(recordOf(RECORDS_MAX + 1, 'complete'));
  expect(
    store
      .list()
      .slice(-2)
      .map(({ id }) => id),
  ).toEqual(['b2', 'b0']);
  expect(readdirSync(directory).filter((name) => name.startsWith('b1.'))).toEqual([]);
});
