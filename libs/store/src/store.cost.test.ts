import { expect, test, vi } from 'vitest';

import { detachedView } from './detached-view.ts';
import { toEntries } from './plan.ts';
import type { StateView } from './read-view.ts';
import { StoreState } from './state.ts';
import { Store } from './store.ts';
import { countReads } from './testing/count-reads.ts';
import { StoreDriver } from './testing/driver.ts';
import { aService, aTask } from './testing/objects.ts';

function storeWith(taskCount: number): Store {
  const store = new Store();
  const planned = store.plan(
    (tx) => {
      for (let slot = 1; slot <= taskCount; slot += 1) {
        tx.create('task', aTask(`t${String(slot)}`, 'web', { slot }));
      }
    },
    { nowMs: 1 },
  );
  let ids = 0;
  toEntries(planned, { newId: () => String((ids += 1)) }).forEach((entry) =>
    store.apply(entry, store.logIndex + 1),
  );
  return store;
}

test.each([200, 800])(
  'a prepared digest of %i changes has a constant cost, and the same value',
  (taskCount) => {
    const store = storeWith(taskCount);
    [3, 2, 1].forEach((steps) => store.prepareDigest(steps));
    using hashed = vi.spyOn(StoreState.prototype, 'get');
    const digest = store.digest();
    expect(hashed).toHaveBeenCalledTimes(100);
    expect(digest).toBe(storeWith(taskCount).digest());
  },
);

test.each([1000, 2000])('a snapshot of %i tasks is encoded in parts of a constant size', (taskCount) => {
  const sizes = [...storeWith(taskCount).capture().parts()].map(({ length }) => length);
  expect(Math.max(...sizes)).toBeLessThan(150_000);
});

test.each([1000, 4000])(
  'a snapshot of %i history records is encoded in parts of a constant size',
  (count) => {
    const store = new Store();
    const driver = new StoreDriver(store);
    const target = { kind: 'service', name: 'web' } as const;
    for (let index = 0; index < count; index += 1) {
      driver.run((tx) =>
        tx.record({
          type: 'event',
          atMs: 1,
          action: 'a',
          severity: 'info',
          target,
          message: 'x'.repeat(500),
        }),
      );
    }
    expect(Math.max(...[...store.capture().parts()].map(({ length }) => length))).toBeLessThan(300_000);
  },
);

test.each([200, 800])(
  'a detached view of %i tasks copies nothing, and is released at its end',
  async (taskCount) => {
    const store = storeWith(taskCount);
    const planned = store.plan((tx) => tx.remove('task', 't1'), { nowMs: 2 });
    const { total } = await countReads(() => {
      const view = detachedView(store.view());
      toEntries(planned, { newId: () => 'last' }).forEach((entry) => store.apply(entry, store.logIndex + 1));
      expect([view.count('task'), view.get('task', 't1')?.id]).toEqual([taskCount, 't1']);
      view.close();
    });
    expect(total).toBeLessThan(5);
    expect((store.view() as StateView).state.observers.size).toBe(0);
  },
);

test('the earlier specs of a service are stored once, also after a restore', () => {
  const [store, restored] = [new Store(), new Store()];
  const driver = new StoreDriver(store);
  driver.run((tx) => tx.create('service', aService('web')));
  const { spec } = store.view().get('service', 'web')!;
  const lastGood = { spec, specVersion: 1 };
  driver.run((tx) =>
    tx.patch('service', 'web', { spec: { ...spec, labels: { a: 'b' } }, previousSpec: spec, lastGood }),
  );
  restored.restore(store.snapshot());
  const [live, copy] = [store, restored].map((each) => each.view().get('service', 'web')!);
  expect(live!.previousSpec).toBe(spec);
  expect(live!.lastGood?.spec).toBe(spec);
  expect(copy!.lastGood?.spec).toBe(copy!.previousSpec);
});
