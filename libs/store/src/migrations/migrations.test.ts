import { decodeCbor, encodeCbor } from '@skep/kernel';
import { MANAGER_LEVEL } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { encodeEntry } from '../entry.ts';
import { KINDS } from '../objects.ts';
import { toEntry } from '../plan.ts';
import { Store } from '../store.ts';
import { StoreDriver } from '../testing/driver.ts';
import { aNode, aService, aTask } from '../testing/objects.ts';
import { applyOldEntry, migrate, oldStore } from '../testing/previous-release.ts';
import { MIGRATIONS } from './index.ts';

const cluster = { id: 'c', spec: { name: 'c' }, addressPools: ['172.20.0.0/16'], subnetPrefixLength: 24 };
const volume = (name: string) => ({ id: `n1/${name}`, name, nodeId: 'n1', nodeName: 'one' });
const merge = (o: object) => ({ op: 'merge', k: 'volume', o, f: [], ign: true });

/** Returns the head of a snapshot and its first table. */
function partsOf(store: Store): Record<string, unknown>[] {
  return [...store.capture().parts()].slice(0, 2).map((part) => decodeCbor(part.subarray(4)) as never);
}

function restored(store: Store): Store {
  const copy = new Store();
  copy.restore(store.snapshot());
  return copy;
}

test("the migrations lead to today's level, in order", () => {
  expect(MIGRATIONS.map(({ level }) => level)).toEqual(
    Array.from({ length: MANAGER_LEVEL - 8 }, (_, index) => 9 + index),
  );
});

describe('before the migration', () => {
  test("readers and watchers see today's form, and snapshots keep the stored form", () => {
    const store = oldStore({ cluster: [cluster] });
    const { events } = applyOldEntry(store, [{ op: 'set', k: 'cluster', id: 'c', f: { pinDigests: false } }]);
    const today = { volumeFailover: false, pinDigests: false };
    expect(events).toMatchObject([{ new: today }]);
    for (const each of [store, restored(store)]) {
      expect(each.isMigrated).toBe(false);
      expect(each.view().cluster()).toMatchObject(today);
      const [head, table] = partsOf(each);
      expect(head).toMatchObject({ v: 1 });
      expect(table?.['o']).toEqual([
        { ...cluster, pinDigests: false, version: 2, createdAtMs: 1000, updatedAtMs: 1000 },
      ]);
    }
  });

  test("a condition of the previous release's leader is checked on the stored form", () => {
    const store = oldStore({ cluster: [cluster] });
    const change = { op: 'set', k: 'cluster', id: 'c', f: { startFirst: true }, when: { startFirst: null } };
    expect(applyOldEntry(store, [change]).error).toBeUndefined();
    expect(applyOldEntry(store, [change]).error).toMatchObject({ code: 'version_conflict' });
  });

  test('new entries have the format of the previous release', () => {
    const entry = new StoreDriver(oldStore({ cluster: [cluster] })).plan((tx) => tx.remove('cluster', 'c'));
    expect(decodeCbor(encodeEntry(entry))).toMatchObject({ v: 1 });
  });
});

describe('the migration', () => {
  test('gives the same state on a manager that replays the log and one that has a snapshot', () => {
    const store = oldStore({ cluster: [cluster], service: [aService('s2'), aService('s1')] });
    const copy = restored(store);
    migrate(store, copy);
    expect(store.isMigrated).toBe(true);
    expect(partsOf(store)[0]).toMatchObject({ v: MANAGER_LEVEL });
    expect(copy.snapshot()).toEqual(store.snapshot());
    expect(restored(store).digest()).toBe(copy.digest());
    expect(store.view().cluster()).toMatchObject({ createdAtMs: 1000, updatedAtMs: 1000 });
    expect(store.planMigration({ nowMs: 1 })).toEqual([]);
  });

  test('rejects a change that was planned before it', () => {
    const store = oldStore({ cluster: [cluster] });
    migrate(store);
    expect(applyOldEntry(store, [merge(volume('late'))]).error).toMatchObject({ code: 'version_conflict' });
    expect(store.view().count('volume')).toBe(0);
  });

  test('aligns managers that skipped objects while they ran an earlier release', () => {
    const [leader, follower] = [oldStore({ cluster: [cluster] }), oldStore({ cluster: [cluster] })];
    const volumes = Array.from({ length: 450 }, (_, index) => volume(`v${String(index)}`));
    applyOldEntry(leader, volumes.map(merge));
    applyOldEntry(follower, [merge(volume('removed')), merge({ ...volume('v1'), nodeName: 'renamed' })]);
    migrate(leader, follower);
    expect(follower.view().count('volume')).toBe(450);
    expect(follower.snapshot()).toEqual(leader.snapshot());
  });

  test.each([1, 2, 3])('starts over after a power loss that leaves %i of its 4 entries', (count) => {
    const stores = [0, 1].map(() => oldStore({ cluster: [cluster] }));
    const volumes = Array.from({ length: 450 }, (_, index) => merge(volume(`v${String(index)}`)));
    stores.forEach((store) => applyOldEntry(store, volumes));
    const [interrupted, complete] = stores as [Store, Store];
    const plans = interrupted.planMigration({ nowMs: 1 });
    expect(plans).toHaveLength(4);
    plans.slice(0, count).forEach((planned, index) => {
      interrupted.apply(toEntry(planned, { newId: () => `lost${String(index)}` }), 3 + index);
    });
    const restarted = restored(interrupted);
    const objectsOf = (store: Store) => {
      migrate(store);
      const objects = KINDS.flatMap((kind): { id: string }[] => store.view().list(kind));
      return Object.fromEntries(objects.map((object) => [object.id, { ...object, version: 0 }]));
    };
    expect(objectsOf(restarted)).toEqual(objectsOf(complete));
  });

  test('is rejected, and drops nothing, if an entry that prepares it was lost', () => {
    const store = oldStore({ cluster: [cluster] });
    applyOldEntry(store, [merge(volume('data'))]);
    const last = store.planMigration({ nowMs: 1 }).at(-1)!;
    const { error } = store.apply(encodeEntry(toEntry(last, { newId: () => 'last' })), 3);
    expect(error).toMatchObject({ code: 'version_conflict' });
    expect(store.isMigrated).toBe(false);
    expect(store.view().count('volume')).toBe(1);
  });
});

test.each([
  ['format', { v: MANAGER_LEVEL + 1, actions: [] }],
  ['kind', { v: MANAGER_LEVEL, actions: [{ op: 'put', k: 'widget', o: { id: 'w' } }] }],
  ['action', { v: MANAGER_LEVEL, actions: [{ op: 'resize', k: 'service', id: 's1' }] }],
  ['migration', { v: MANAGER_LEVEL, actions: [{ op: 'migrate', k: 'cluster', level: MANAGER_LEVEL + 1 }] }],
])('a manager stops at a newer %s, with its state unchanged', (_what, entry) => {
  const store = new Store();
  new StoreDriver(store).run((tx) => tx.create('service', aService('s1')));
  const before = store.digest();
  expect(() => store.apply(encodeCbor({ id: 'newer', atMs: 5, ...entry }), 2)).toThrow(
    /upgrade this manager/,
  );
  expect(store.digest()).toBe(before);
});

test.each(KINDS)('the digest covers the kind %s', (k) => {
  const digests = ['a', 'b'].map((extra) => {
    const store = new Store();
    const o = {
      ...(k === 'task' ? aTask('x', 's') : aService('x')),
      name: 'x',
      networkId: 'w',
      nodeId: 'n',
      extra,
    };
    const actions = [
      { op: 'put', k: 'network', o: { id: 'w', spec: { name: 'w' } } },
      { op: 'put', k: 'node', o: aNode('n') },
      { op: 'put', k, o: { status: {}, networks: [], subnets: [], run: {}, ...o } },
    ];
    expect(store.apply(encodeCbor({ v: MANAGER_LEVEL, id: 'e', atMs: 1, actions }), 1).error).toBeUndefined();
    return store.digest();
  });
  expect(digests[0]).not.toBe(digests[1]);
});
