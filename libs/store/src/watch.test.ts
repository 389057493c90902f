import { expect, test } from 'vitest';

import { Store } from './store.ts';
import { StoreDriver } from './testing/driver.ts';
import { aService } from './testing/objects.ts';
import { WATCH_ENTRIES_MAX } from './watch.ts';

function create(driver: StoreDriver, id: string): void {
  driver.run((tx) => tx.create('service', aService(id)));
}

test('a watcher receives each later entry exactly once', () => {
  const store = new Store();
  const driver = new StoreDriver(store);
  create(driver, 'a');
  let readyCount = 0;
  const watch = store.watch({ onReady: () => (readyCount += 1) });
  expect(watch.poll()).toEqual({ type: 'entries', entries: [] });
  create(driver, 'b');
  create(driver, 'c');
  expect(readyCount).toBe(1);
  const result = watch.poll(1);
  expect(result).toMatchObject({
    entries: [{ logIndex: 2, events: [{ kind: 'service', op: 'create', id: 'b' }] }],
  });
  expect(watch.poll()).toMatchObject({ entries: [{ logIndex: 3 }] });
  watch.close();
  create(driver, 'd');
  expect(readyCount).toBe(1);
});

test('releases read entries while the watchers are never all up to date', () => {
  const store = new Store();
  const driver = new StoreDriver(store);
  const watchers = [store.watch(), store.watch()];
  for (let index = 0; index < 20; index += 1) {
    create(driver, `s${String(index)}`);
    expect(watchers[index % 2]!.poll()).toMatchObject({ entries: { length: Math.min(index + 1, 2) } });
  }
  expect(store.bufferedEntries).toBe(1);
});

test('releases entries once every watcher has read them', () => {
  const store = new Store();
  const driver = new StoreDriver(store);
  const [quick, slow] = [store.watch(), store.watch()];
  create(driver, 'a');
  quick.poll();
  expect(store.bufferedEntries).toBe(1);
  slow.poll();
  expect(store.bufferedEntries).toBe(0);
  create(driver, 'b');
  expect(quick.poll()).toMatchObject({ entries: [{ logIndex: 2 }] });
  slow.close();
  expect(store.bufferedEntries).toBe(0);
  quick.close();
  create(driver, 'c');
  expect(store.bufferedEntries).toBe(0);
  expect(store.watch().poll()).toEqual({ type: 'entries', entries: [] });
});

test('a slow watcher must resync, and the buffer stays bounded', () => {
  const store = new Store();
  const driver = new StoreDriver(store);
  create(driver, 'a');
  const watch = store.watch();
  for (let i = 0; i < WATCH_ENTRIES_MAX * 1.2; i += 1) {
    driver.run((tx) => tx.patch('service', 'a', { jobIteration: i }));
  }
  expect(store.bufferedEntries).toBeLessThanOrEqual(WATCH_ENTRIES_MAX * 1.1);
  expect(watch.poll()).toEqual({ type: 'resync', logIndex: store.logIndex });
  expect(watch.poll()).toEqual({ type: 'entries', entries: [] });
  expect(store.bufferedEntries).toBe(0);
});

test('a restored snapshot makes every watcher resync', () => {
  const [store, other] = [new Store(), new Store()];
  const driver = new StoreDriver(store);
  create(driver, 'a');
  const watch = other.watch();
  other.restore(store.snapshot());
  expect(watch.poll()).toEqual({ type: 'resync', logIndex: 1 });
});
