import type { Node } from '@skep/model';
import { expect, test } from 'vitest';

import { ChangeCache } from './change-cache.ts';
import { SentPeers, peerList, withPeersFor, type PeerList } from './sent-peers.ts';

function nodeOf(index: number, addr = `10.0.0.${String(index)}:7946`): Node {
  return {
    id: `n${String(index)}`,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { role: 'worker', availability: 'active' },
    status: { state: 'ready', addr },
  };
}

function listOf(nodes: readonly Node[]): PeerList {
  return peerList(new ChangeCache(), () => nodes)();
}

test('overlays later changes on the shared list until it is replaced', () => {
  const peers = new SentPeers('n0');
  const nodes = Array.from({ length: 40 }, (_, index) => nodeOf(index));
  peers.rebase(listOf(nodes));
  const before = peers.get('n1');
  expect(before).toContain('10.0.0.1');
  peers.set('n1', 'moved');
  expect(peers.delete('n2')).toBe(true);
  expect(peers.delete('n2')).toBe(false);
  expect([peers.get('n1'), peers.get('n2'), peers.needsRebase]).toEqual(['moved', undefined, false]);
  peers.set('n3', 'moved');
  expect(peers.needsRebase).toBe(true);
  peers.rebase(listOf(nodes));
  expect([peers.get('n1'), peers.needsRebase]).toEqual([before, false]);
});

test('never removes the node itself, and omits nodes without an address', () => {
  const list = listOf([nodeOf(0), nodeOf(1, '')]);
  expect(list.changes.map(({ id }) => id)).toEqual(['n0']);
  const peers = new SentPeers('n0');
  peers.rebase(list);
  expect([peers.delete('n0'), peers.delete('n1')]).toEqual([false, false]);
});

test('only valid other addresses of a peer are sent, and not to an older agent', () => {
  const { changes } = listOf([
    { ...nodeOf(1), natAddr: '203.0.113.1' },
    { ...nodeOf(2), natAddr: '} flush ruleset' },
  ]);
  const sent = (level: number) =>
    withPeersFor(level, [...changes]).map(
      (change) => change.op === 'put' && change.kind === 'peer' && change.value.otherAddrs,
    );
  expect(sent(10)).toEqual([['203.0.113.1'], undefined]);
  expect(sent(9)).toEqual([undefined, undefined]);
});
