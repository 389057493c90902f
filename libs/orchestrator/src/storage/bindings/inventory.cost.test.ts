import { expect, test, vi } from 'vitest';

import { populate } from '../../testing/populate.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { applyInventories } from './inventory.ts';
import { followData } from './succession.ts';

/** Every node reports its own volume of the same name, as for a global service. Returns the copies that were listed. */
function copiesListed(nodeCount: number): number {
  const store = populate(nodeCount, [], () => 0);
  const nodeIds = store.view.list('node').map(({ id }) => id);
  const inventories = nodeIds.map((nodeId) => {
    const lineage = { dataId: `data-${nodeId}`, epoch: 0, clock: {} };
    const volume = { name: 'data', storage: 'local', copyId: nodeId, hasData: true, lineage } as const;
    return { nodeId, volumes: [volume], transferIds: [], isComplete: true };
  });
  store.run((tx) => applyInventories(tx, inventories));
  expect(store.view.count('volume')).toBe(nodeCount);
  using copies = vi.spyOn(VolumeIndex.prototype, 'copies');
  store.run((tx) => {
    applyInventories(tx, inventories);
    followData(tx, new Set(nodeIds));
  });
  return copies.mock.results.flatMap(({ value }) => value as unknown[]).length;
}

test('the inventories of a volume on every node take linear work', () => {
  expect(copiesListed(40)).toBe(4 * copiesListed(10));
});
