import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { StateDb, type SyncFile } from './state-db.ts';

let directory: string;
let path: string;
/** Callbacks of the pending syncs. */
let pendingSyncs: ((error: Error | null) => void)[];
let db: StateDb;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-state-'));
  path = join(directory, 'state.db');
  pendingSyncs = [];
  const syncFile: SyncFile = (_fd, done) => {
    pendingSyncs.push(done);
  };
  db = StateDb.open(path, syncFile);
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

/** Writes a record in a separate transaction, and adds its outcome to `done`. */
async function put(id: string, done: string[]): Promise<void> {
  db.put('volume', id, { id }).then(
    () => done.push(id),
    () => done.push(`${id} failed`),
  );
  await nextTurn();
  await nextTurn();
}

async function completeSync(error: Error | null = null): Promise<void> {
  pendingSyncs.shift()?.(error);
  await nextTurn();
}

test('resolves a write after its sync, and batches the writes that arrive during a sync', async () => {
  const done: string[] = [];
  await put('a', done);
  await put('b', done);
  await put('c', done);
  expect([done, pendingSyncs.length]).toEqual([[], 1]);
  await completeSync();
  expect([done, pendingSyncs.length]).toEqual([['a'], 1]);
  await completeSync();
  expect([done, pendingSyncs.length]).toEqual([['a', 'b', 'c'], 0]);
  db.close();
});

test('rejects only the writes of a failed sync', async () => {
  const done: string[] = [];
  await put('a', done);
  await put('b', done);
  await completeSync(new Error('EIO'));
  await completeSync();
  expect(done).toEqual(['a failed', 'b']);
  db.close();
});

test('syncs and resolves all pending writes on close', async () => {
  const done: string[] = [];
  await put('a', done);
  await put('b', done);
  db.close();
  await completeSync(new Error('too late to matter'));
  expect(done).toEqual(['a', 'b']);
  const next = StateDb.open(path);
  expect([...next.load('volume').keys()]).toEqual(['a', 'b']);
  await next.put('volume', 'c', {});
  next.close();
});
