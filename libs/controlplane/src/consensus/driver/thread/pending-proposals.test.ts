import type { Entry } from '@skep/raft';
import { expect, test } from 'vitest';

import { PendingProposals } from './pending-proposals.ts';

const entry = (logIndex: number, term: number): Entry => ({
  logIndex,
  term,
  kind: 'normal',
  data: new Uint8Array(),
});

test('an entry of a later term decides all proposals from its index on', () => {
  const proposals = new PendingProposals();
  proposals.add(1, 3, { logIndex: 10, term: 2 });
  expect(proposals.settle([entry(10, 2)])).toEqual({ resolved: [1, 10], lost: [] });
  expect(proposals.settle([entry(11, 3)])).toEqual({ resolved: [], lost: [2, 3] });
  expect(proposals.size).toBe(0);
});

test('a proposal that a snapshot has covered stays in doubt', () => {
  const proposals = new PendingProposals();
  proposals.add(1, 1, { logIndex: 10, term: 2 });
  expect(proposals.settle([entry(50, 3)])).toEqual({ resolved: [], lost: [] });
  expect(proposals.takeAll()).toEqual([1]);
});

test('the first entry of a term does not decide the proposals of that term', () => {
  const proposals = new PendingProposals();
  proposals.add(1, 1, { logIndex: 11, term: 3 });
  expect(proposals.settle([entry(9, 2), entry(10, 3)])).toEqual({ resolved: [], lost: [] });
  expect(proposals.settle([entry(11, 3)])).toEqual({ resolved: [1, 11], lost: [] });
});
