import * as model from '@skep/model';
import { KINDS, encodeEntry, toEntry } from '@skep/store';
import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { hasFutureTimes, repairFutureTimes } from './repair-times.ts';
import { DEADLINES, EVENT_TIMES } from './stored-times.ts';

const DAY = 86_400_000;
const NOW = 1000 * DAY;
const AHEAD = NOW + 80 * DAY;

function repair(store: TestStore): void {
  store.nowMs = NOW - 1;
  store.run(repairFutureTimes);
  expect(hasFutureTimes(store.view, NOW)).toBe(false);
}

interface Schema {
  readonly type: string;
  readonly shape?: Record<string, Schema>;
  readonly def: { innerType?: Schema; element?: Schema; valueType?: Schema };
}

test('every listed path is a number in the schema of its kind', () => {
  const schemas = model as unknown as Record<string, Schema | undefined>;
  for (const kind of KINDS) {
    for (const path of [...(EVENT_TIMES[kind] ?? []), ...Object.keys(DEADLINES[kind] ?? {})]) {
      let schema = schemas[kind.replace(/^./, (letter) => letter.toUpperCase())];
      for (const key of path.split('.')) {
        schema = key === '*' ? (schema?.def.element ?? schema?.def.valueType) : schema?.shape?.[key];
        schema = schema?.def.innerType ?? schema;
      }
      expect(schema?.type, `${kind} ${path}`).toBe('number');
    }
  }
});

test('keeps the order of all events, and leaves earlier ones alone', () => {
  const store = new TestStore();
  const sentMs = [NOW - 500, NOW - 1, NOW + 5000, AHEAD, AHEAD, AHEAD + DAY];
  const things = { 'node:a.b': { atMs: AHEAD, severity: 'error' } } as const;
  store.run((tx) => tx.patch('cluster', 'cluster', { notified: { things, sentMs } }));
  repair(store);
  const notified = store.view.cluster()?.notified;
  expect(notified?.sentMs.map((atMs) => NOW - atMs)).toEqual([500, 4, 3, 2, 2, 1]);
  expect(notified?.things['node:a.b']?.atMs).toBe(NOW - 2);
});

test('a session and an ACME backoff keep their length', () => {
  const store = new TestStore();
  store.nowMs = AHEAD - 1;
  store.run((tx) => {
    const session = { id: 's', userId: 'u', cookieSha256: '', from: '' };
    tx.create('session', { ...session, expiresAtMs: AHEAD + DAY, endsAtMs: AHEAD + 7 * DAY });
    const failure = { code: '', params: {}, atMs: AHEAD, attempts: 1, rejections: 0, settingsRevision: 0 };
    tx.create('certificate', { id: 'c', name: 'c', source: 'acme', failure, nextAttemptAtMs: AHEAD + 5000 });
  });
  repair(store);
  const createdAtMs = NOW - 1;
  expect(store.view.get('session', 's')).toMatchObject({
    createdAtMs,
    expiresAtMs: createdAtMs + DAY,
    endsAtMs: createdAtMs + 7 * DAY,
  });
  expect(store.view.get('certificate', 'c')?.nextAttemptAtMs).toBe(createdAtMs + 5000);
});

test('does not overwrite or conflict with concurrent writes', () => {
  const store = new TestStore();
  const status = { state: 'down', addr: '', sinceMs: AHEAD } as const;
  for (const id of ['changed', 'removed', 'same']) {
    store.addNode(id);
    store.run((tx) => tx.patch('node', id, { status }));
  }
  const entry = encodeEntry(toEntry(store.store.plan(repairFutureTimes, { nowMs: NOW }), store));
  store.run((tx) => tx.patch('node', 'changed', { status: { ...status, state: 'ready', sinceMs: NOW } }));
  store.run((tx) => tx.remove('node', 'removed'));
  store.store.apply(entry, store.store.logIndex + 1);
  expect(store.view.list('node').map((node) => [node.status.state, node.status.sinceMs])).toEqual([
    ['ready', NOW],
    ['down', NOW - 1],
  ]);
});
