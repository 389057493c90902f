import { expect, test } from 'vitest';

import { toEntry } from '../plan.ts';
import { Store } from '../store.ts';
import { countReads, excessReads, type ReadCounts } from './count-reads.ts';
import { aService, aTask } from './objects.ts';

function readsWith(taskCount: number): Promise<ReadCounts> {
  const store = new Store();
  const planned = store.plan(
    (tx) => {
      tx.create('service', aService('web'));
      for (let slot = 1; slot <= taskCount; slot += 1) {
        tx.create('task', aTask(`t${String(slot)}`, 'web', { slot }));
      }
    },
    { nowMs: 1 },
  );
  store.apply(toEntry(planned, { newId: () => 'entry' }), 1);
  return countReads(() => {
    store.view().tasksBySlot('web', 1);
    // The second call returns a cached list.
    store.view().tasksByService('web');
    store.view().tasksByService('web');
    store.plan((tx) => tx.list('task'), { nowMs: 2 });
  });
}

test('reports the queries of views and transactions that grow with the state', async () => {
  const [small, large] = [await readsWith(2), await readsWith(6)];
  expect(small.total).toBe(7);
  expect(excessReads(small, large)).toEqual(['tasksByService: 4 -> 12', 'list task: 2 -> 6']);
  expect(excessReads(small, large, 3)).toEqual([]);
});
