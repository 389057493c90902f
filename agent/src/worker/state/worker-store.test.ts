import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

import { decodeCbor } from '@skep/kernel';
import type { TaskStatus } from '@skep/model';
import type { ExecEnded } from '@skep/wire';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { WorkerStore } from './worker-store.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-worker-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

test('persists exec session end reports until the store is cleared', () => {
  const path = join(folder, 'node', 'worker.db');
  const ends: ExecEnded[] = [
    { t: 'shellEnded', taskId: 't1', ownerName: 'user:ada', why: 'stopped' },
    { t: 'shellEnded', container: 'db', ownerName: 'user:bob', why: 'exit', exitCode: 3 },
  ];
  const first = new WorkerStore(path);
  expect(first.loadShellEnds()).toEqual([]);
  first.saveShellEnds([...ends, ...ends]);
  first.saveShellEnds(ends);
  first.close();
  const next = new WorkerStore(path);
  expect(next.loadShellEnds()).toEqual(ends);
  next.clear();
  expect(next.loadShellEnds()).toEqual([]);
  next.close();
});

test('persists the local data of a status outside the row that the previous release reads', () => {
  const path = join(folder, 'worker.db');
  const plain: TaskStatus = { state: 'running', atMs: 1, message: 'started' };
  const status = { ...plain, localData: ['/srv'] };
  const first = new WorkerStore(path);
  first.saveStatuses(['t1', 't2'].map((taskId) => ({ taskId, status })));
  first.saveStatuses([{ taskId: 't2', status: plain }]);
  first.close();
  const database = new DatabaseSync(path);
  const rows = database.prepare('SELECT value FROM status').all();
  database.close();
  expect(rows.map(({ value }) => decodeCbor(value as Uint8Array))).toEqual([plain, plain]);
  const next = new WorkerStore(path);
  expect([...next.loadStatuses().values()].map((stored) => stored.status)).toEqual([status, plain]);
  next.close();
});
