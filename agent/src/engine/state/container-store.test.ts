import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { INITIAL_STATE } from './container-record.ts';
import { ContainerStore } from './container-store.ts';
import { StateDb } from './state-db.ts';

let directory: string;
let db: StateDb;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-store-'));
  db = StateDb.open(join(directory, 'state.db'));
});

afterEach(() => {
  db.close();
  rmSync(directory, { recursive: true });
});

test('stores absent fields as null and loads them as undefined', async () => {
  const stored = {
    id: 'a'.repeat(64),
    name: 'web',
    effective: { env: ['A=1'], healthcheck: null },
    state: INITIAL_STATE,
    network: null,
  };
  await db.put('container', stored.id, stored);

  const store = new ContainerStore(db);
  const entry = store.resolve('web');
  expect([entry.record.network, entry.record.effective.healthcheck]).toEqual([undefined, undefined]);

  await store.rename(entry, 'shop');
  expect(db.load('container').get(stored.id)).toEqual({ ...stored, name: 'shop' });
});

test('round-trips a network and a health check', async () => {
  const stored = {
    id: 'b'.repeat(64),
    name: 'db',
    effective: { healthcheck: { test: ['CMD', 'true'], retries: 3 } },
    state: INITIAL_STATE,
    network: { request: { mode: 'bridge' }, prepared: { netnsPath: '/run/net' } },
  };
  await db.put('container', stored.id, stored);
  const store = new ContainerStore(db);
  await store.updateState(store.resolve('db'), { exitCode: 1 });
  expect(db.load('container').get(stored.id)).toEqual({
    ...stored,
    state: { ...INITIAL_STATE, exitCode: 1 },
  });
});
