import { expect, test } from 'vitest';

import { SampleState } from '../testing/sample-state.ts';

test('a node with encrypted links gets all keys, and the others only get its key', () => {
  const state = new SampleState();
  state.apply({ kind: 'cluster', index: 0, value: 0 });
  [33, 34, 43].forEach((value, index) => state.apply({ kind: 'node', index, value }));
  const summaryOf = (nodeId: string): string[] =>
    state
      .assignmentsOf(nodeId)
      .flatMap((change) => {
        const isMarked = change.op === 'put' && 'hasEncryptedLinks' in change.value;
        return isMarked || change.kind === 'wireguardPeer' ? [`${change.kind} ${change.id}`] : [];
      })
      .sort();
  expect(summaryOf('n1')).toEqual(['peer n3', 'wireguardPeer n1', 'wireguardPeer n3']);
  expect(summaryOf('n3')).toEqual([
    'portSettings cluster',
    'wireguardPeer n1',
    'wireguardPeer n2',
    'wireguardPeer n3',
  ]);
});
