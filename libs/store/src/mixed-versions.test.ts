import { decodeCbor, encodeCbor, isSwarmError } from '@skep/kernel';
import { describe, expect, test } from 'vitest';

import { encodeEntry } from './entry.ts';
import { KINDS, isIgnorable } from './objects.ts';
import { joinParts } from './snapshot.ts';
import { Store } from './store.ts';
import { StoreDriver } from './testing/driver.ts';
import { aService } from './testing/objects.ts';

/** Builds an entry from a newer manager, with an unknown kind and an unknown operation. */
function newerEntry(id: string, isIgnorable: boolean): Uint8Array {
  const mark = isIgnorable ? { ign: true } : {};
  return encodeCbor({
    v: 1,
    id,
    atMs: 5,
    actions: [
      { op: 'put', k: 'widget', o: { id: 'v1', spec: { name: 'data' } }, ...mark },
      { op: 'resize', k: 'service', id: 's1', to: 7, ...mark },
    ],
  });
}

function snapshotWith(store: Store, part: Record<string, unknown>): Uint8Array {
  const parts = [...store.capture().parts()];
  const bytes = encodeCbor(part);
  const framed = new Uint8Array(4 + bytes.byteLength);
  new DataView(framed.buffer).setUint32(0, bytes.byteLength);
  framed.set(bytes, 4);
  return joinParts(parts.toSpliced(1, 0, framed));
}

describe('older managers in a mixed cluster', () => {
  test('skip ignorable actions and stay consistent with each other', () => {
    const stores = [new Store(), new Store()];
    const driver = new StoreDriver(...stores);
    driver.run((tx) => tx.create('service', aService('s1')));
    const index = stores[0]?.logIndex ?? 0;
    for (const store of stores) {
      expect(store.apply(newerEntry('newer', true), index + 1)).toMatchObject({
        events: [],
        logIndex: index + 1,
      });
    }
    // A duplicate proposal is applied once.
    for (const store of stores) {
      expect(store.apply(newerEntry('newer', true), index + 2).error).toBeUndefined();
    }
    expect(stores[0]?.view().count('service')).toBe(1);
    expect(stores[0]?.digest()).toBe(stores[1]?.digest());
    const restored = new Store();
    restored.restore(stores[0]?.snapshot() ?? new Uint8Array());
    expect(restored.digest()).toBe(stores[1]?.digest());
  });

  test('stop at a non-ignorable action and leave their state unchanged', () => {
    const store = new Store();
    const driver = new StoreDriver(store);
    driver.run((tx) => tx.create('service', aService('s1')));
    const before = store.digest();
    let thrown: unknown;
    try {
      store.apply(newerEntry('newer', false), store.logIndex + 1);
    } catch (error) {
      thrown = error;
    }
    expect(isSwarmError(thrown, 'unimplemented')).toBe(true);
    expect(String(thrown)).toMatch(/upgrade this manager/);
    expect(store.digest()).toBe(before);
  });

  test('skip ignorable tables in a newer snapshot, and reject other unknown tables', () => {
    const store = new Store();
    new StoreDriver(store).run((tx) => tx.create('service', aService('s1')));
    const table = { t: 'table', k: 'widget', o: [{ id: 'v1' }] };
    const restored = new Store();
    restored.restore(snapshotWith(store, { ...table, ign: true }));
    expect(restored.digest()).toBe(store.digest());
    restored.restore(snapshotWith(store, { t: 'something else entirely' }));
    expect(restored.digest()).toBe(store.digest());
    expect(() => {
      restored.restore(snapshotWith(store, table));
    }).toThrow(/widget.*upgrade this manager/);
    expect(restored.digest()).toBe(store.digest());
  });
});

test('marks the kinds that older managers do not know as ignorable', () => {
  expect(KINDS.filter(isIgnorable)).toEqual([
    'login',
    'backupPlan',
    'backup',
    'upgrade',
    'volume',
    'volumeTransfer',
    'certificate',
    'certificateConfig',
    'serviceWebhook',
    'jobRun',
    'deployment',
    'stackRestore',
    'auditCursor',
    'stackMove',
    'volumeSet',
    'preview',
  ]);
});

test('flags ignorable kinds in entries and snapshots, and changes the digest version while any exist', () => {
  const store = new Store();
  const driver = new StoreDriver(store);
  const before = store.digest();
  const created = driver.plan((tx) => tx.create('login', { id: 'l1', registry: 'registry.example.com' }));
  driver.commit(created);
  const removed = driver.plan((tx) => tx.remove('login', 'l1'));
  for (const entry of [created, removed]) {
    expect(decodeCbor(encodeEntry(entry))).toMatchObject({ actions: [{ k: 'login', ign: true }] });
  }
  // The last frame, which has the history, comes in three parts.
  const tables = [...store.capture().parts()].slice(0, -3).map((part) => decodeCbor(part.subarray(4)));
  expect(tables).toContainEqual(expect.objectContaining({ k: 'login', ign: true }));
  const versionOf = (digest: string): string => digest.split('.')[0] ?? '';
  expect(versionOf(store.digest())).not.toBe(versionOf(before));
  const restored = new Store();
  restored.restore(store.snapshot());
  expect(restored.view().list('login')).toHaveLength(1);
  driver.commit(removed);
  expect(versionOf(store.digest())).toBe(versionOf(before));
});

describe('volume records', () => {
  const volume = { id: 'n1/data', name: 'data', nodeId: 'n1', nodeName: 'one' };
  const users = [{ service: 'db', slot: 1 }];
  const stale = { reason: 'moved', sinceMs: 1 } as const;

  test('never cause the rejection of an entry that an older manager would apply', () => {
    const store = new Store();
    const driver = new StoreDriver(store);
    const first = driver.plan((tx) => tx.create('volume', { ...volume, users }));
    const second = driver.plan((tx) => tx.create('volume', { ...volume, stale }));
    driver.commit(first);
    driver.commit(second);
    expect(store.view().get('volume', volume.id)).toMatchObject({ users, stale });

    const change = driver.plan((tx) => {
      tx.patch('volume', volume.id, { stale: undefined });
      tx.create('service', aService('s1'));
    });
    driver.run((tx) => tx.remove('volume', volume.id));
    driver.commit(change);
    expect(store.view().count('service')).toBe(1);
    expect(store.view().get('volume', volume.id)?.stale).toBeUndefined();
    expect(decodeCbor(encodeEntry(change))).toMatchObject({
      actions: [{ k: 'volume', ign: true }, { k: 'service' }],
    });
  });

  test('are excluded from the digest', () => {
    const [complete, lacking] = [new Store(), new Store()];
    const entry = new StoreDriver(complete).plan((tx) => tx.create('volume', volume));
    complete.apply(encodeEntry(entry), 1);
    lacking.apply(encodeEntry({ ...entry, actions: [] }), 1);
    expect(complete.view().count('volume')).toBe(1);
    expect(complete.digest()).toBe(lacking.digest());
  });
});
