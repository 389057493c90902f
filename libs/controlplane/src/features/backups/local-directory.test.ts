import { expect, test } from 'vitest';

import type { ReadTx } from '@skep/store';

import { assertShared, reachOf } from './local-directory.ts';

type Sight = 'device' | 'network' | 'absent' | 'silent';

/** `m1` is the leader. Nodes whose names start with `w` are workers. */
function reach(sights: Record<string, Sight>): ReturnType<typeof reachOf> {
  const nodes = Object.keys(sights).map((id) => ({
    id,
    spec: { name: id, role: id.startsWith('w') ? 'worker' : 'manager' },
    status: { state: 'ready' },
  }));
  const tx = { list: () => nodes, get: (_kind: string, id: string) => nodes.find((each) => each.id === id) };
  return reachOf({
    nodeId: 'm1',
    view: (fn) => fn(tx as unknown as ReadTx),
    find: (id) => {
      const storage = sights[id]!;
      return storage === 'silent'
        ? Promise.reject(new Error('down'))
        : Promise.resolve(storage === 'absent' ? null : { storage });
    },
  });
}

test.each<[Record<string, Sight>, string]>([
  [{ m1: 'device' }, 'local'],
  [{ m1: 'device', w1: 'absent' }, 'local'],
  [{ m1: 'network', m2: 'network', m3: 'absent' }, 'local'],
  [{ m1: 'network', w1: 'absent' }, 'shared'],
  [{ m1: 'device', w1: 'device' }, 'shared'],
  [{ m1: 'device', m2: 'device', m3: 'silent', w1: 'absent' }, 'shared'],
  [{ m1: 'device', m2: 'silent' }, 'unknown'],
  [{ m1: 'silent' }, 'unknown'],
])('a file that the nodes see as %j is %s', async (sights, kind) => {
  expect((await reach(sights)).kind).toBe(kind);
});

test('the rejection names the managers that lack the directory', async () => {
  const found = await reach({ m1: 'device', m2: 'absent', m3: 'absent' });
  expect(() => assertShared('/b', found)).toThrow(/on m1 are not visible on m2, m3.*--allow-local/);
});
