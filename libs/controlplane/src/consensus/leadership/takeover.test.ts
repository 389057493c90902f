import { expect, test } from 'vitest';

import { decideTakeover } from './takeover.ts';

/** Returns the passes, counted from 1, in which a manager requests the leadership. */
function duePasses(
  nodeId: string,
  unfitLeaders: readonly (string | undefined)[],
  ready: readonly number[] = [],
  nodeCount = 3,
): number[] {
  let stall: Parameters<typeof decideTakeover>[0];
  return unfitLeaders.flatMap((unfitLeaderId, index) => {
    const decision = decideTakeover(stall, {
      nodeId,
      managerIds: ['c', 'a', 'b'],
      unfitLeaderId,
      readyCount: ready[index] ?? 0,
      nodeCount,
    });
    ({ stall } = decision);
    return decision.isDue ? [index + 1] : [];
  });
}

test('followers request the leadership in the order of their IDs, and retry', () => {
  const leaders = Array.from({ length: 6 }, () => 'a');
  expect(duePasses('b', leaders)).toEqual([2, 4, 6]);
  expect(duePasses('c', leaders)).toEqual([3, 6]);
});

test('the count restarts under another leader, and after a pass without a stall', () => {
  expect(duePasses('a', ['b', 'c', 'b', undefined, 'b', 'b'])).toEqual([6]);
});

test('a leader keeps the leadership while nodes are returning to it', () => {
  const leaders = Array.from({ length: 6 }, () => 'a');
  expect(duePasses('b', leaders, [0, 40, 90, 160, 240, 240])).toEqual([6]);
});

test('a node that comes and goes does not prevent the takeover', () => {
  const leaders = Array.from({ length: 5 }, () => 'a');
  expect(duePasses('c', leaders, [1, 2, 1, 2, 1])).toEqual([4]);
});

test('the leader of a large cluster gets time for the handshakes of all nodes', () => {
  const leaders = Array.from({ length: 14 }, () => 'a');
  expect(duePasses('b', leaders, [], 49)[0]).toBe(2);
  expect(duePasses('b', leaders, [], 500)).toEqual([12]);
  expect(duePasses('c', leaders, [], 500)).toEqual([13]);
  expect(duePasses('b', leaders, [0, 0, 0, 0, 0, 0, 3, 3, 3, 3, 3, 3, 3, 3], 500)).toEqual([]);
});
