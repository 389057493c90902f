import { expect, test, vi } from 'vitest';

import { toEntries } from './plan.ts';
import { detachedView } from './read-view.ts';
import { StoreState } from './state.ts';
import { Store } from './store.ts';
import { countReads } from './testing/count-reads.ts';
import { aTask } from './testing/objects.ts';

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

test.each([200, 800])('a second detached view of %i tasks copies only the change', async (taskCount) => {
  const store = storeWith(taskCount);
  detachedView(store.view());
  const planned = store.plan((tx) => tx.remove('task', 't1'), { nowMs: 2 });
  toEntries(planned, { newId: () => 'last' }).forEach((entry) => store.apply(entry, store.logIndex + 1));
  using replaced = vi.spyOn(StoreState.prototype, 'replace');
  const { total } = await countReads(() =>
    expect(detachedView(store.view()).count('task')).toBe(taskCount - 1),
  );
  expect([total, replaced.mock.calls.length]).toEqual([0, 1]);
});
