import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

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
