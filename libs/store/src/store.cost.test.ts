import { expect, test, vi } from 'vitest';

import { toEntries } from './plan.ts';
import { StoreState } from './state.ts';
import { Store } from './store.ts';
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
