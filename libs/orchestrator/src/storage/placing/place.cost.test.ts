import { volumeIdOf } from '@skep/model';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { bindRunningTasks, populate } from '../../testing/populate.ts';
import { aSpec } from '../../testing/test-store.ts';

/** Binds one replica per node, each to an empty copy of the same volume. */
async function readsToBind(replicas: number): Promise<number> {
  const task = {
    container: { image: 'db', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] },
  };
  let next = 0;
  const store = populate(
    replicas,
    [aSpec('db', { task, mode: { type: 'replicated', replicas } })],
    () => next++,
  );
  store.run((tx) => {
    const observed = { storage: 'local', copyId: '', hasData: false } as const;
    for (const { id: nodeId } of tx.list('node')) {
      tx.create('volume', {
        id: volumeIdOf(nodeId, 'data'),
        name: 'data',
        nodeId,
        nodeName: nodeId,
        observed,
      });
    }
  });
  const { total } = await countReads(() => store.run(bindRunningTasks));
  expect(store.view.find('volume', 'user', 'db')).toHaveLength(replicas);
  return total;
}

test('binding the copies of a volume takes linear work', async () => {
  expect(await readsToBind(40)).toBeLessThan(4.2 * (await readsToBind(10)));
});
