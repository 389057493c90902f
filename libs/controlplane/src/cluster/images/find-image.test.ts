import { describe, expect, test } from 'vitest';

import { findImage, type PullDecision, type Search } from './find-image.ts';
import { parseImageName } from './image-name.ts';
import type { PullLease } from './pull-leases.ts';
import { PULLED, aCopy } from './testing/copies.ts';

const IDLE = new Map([
  ['n1', 0],
  ['n2', 0],
  ['n3', 0],
]);

/** Node n0 searches for `app`. Other fields default to the simplest case. */
const find = ({ image = 'app', ...search }: Partial<Search> & { readonly image?: string }): PullDecision =>
  findImage({
    name: parseImageName(image),
    nodeId: 'n0',
    connectionId: 1,
    hasRegistryFailed: false,
    copies: [],
    uploads: IDLE,
    relays: [],
    isComplete: true,
    lease: undefined,
    random: 0,
    ...search,
  });

const lease = (state: PullLease['state'], changes: Partial<PullLease> = {}): PullLease => ({
  nodeId: 'n1',
  connectionId: 2,
  before: undefined,
  state,
  sinceMs: 0,
  ...changes,
});

const PULL = { do: 'pullFromRegistry', isForAll: true };
const PULL_WITHOUT_LEASE = { do: 'pullFromRegistry', isForAll: false };
const WAIT = { do: 'wait' };
const from = (id: string, ...nodeIds: string[]): PullDecision => ({
  do: 'fetch',
  manifest: `sha256:m-${id}`,
  nodeIds,
});

const pulled = [aCopy('n1', 'a', PULLED), aCopy('n2', 'b', PULLED)];

describe('an image', () => {
  test.each<[string, Parameters<typeof find>[0], unknown]>([
    ['that no node has is pulled by one node', {}, PULL],
    ['while others wait', { lease: lease('asking') }, WAIT],
    ['is pulled without a lease after a failed pull', { lease: lease('failed') }, PULL_WITHOUT_LEASE],
    ['fails if the registry does not have it either', { hasRegistryFailed: true }, { do: 'giveUp' }],
    [
      'does not fail while another node holds the lease',
      { hasRegistryFailed: true, lease: lease('asking') },
      WAIT,
    ],
    ['does not fail before all nodes have reported', { hasRegistryFailed: true, isComplete: false }, WAIT],
    ['by tag waits for pending reports', { isComplete: false }, WAIT],
    ['that only nodes have comes from them', { copies: [aCopy('n1', 'a')] }, from('a', 'n1')],
    ['that only this node has is checked at the registry', { copies: [aCopy('n0', 'a')] }, PULL],
    [
      'also when the registry has failed',
      { copies: [aCopy('n0', 'a')], hasRegistryFailed: true },
      PULL_WITHOUT_LEASE,
    ],
    [
      'by its digest comes from any node',
      { image: 'app@sha256:m-a', copies: [aCopy('n2', 'a')] },
      from('a', 'n2'),
    ],
    ['by digest waits for pending reports', { image: 'app@sha256:x', isComplete: false }, WAIT],
  ])('%s', (_what, search, expected) => {
    expect(find(search)).toEqual(expected);
  });
});

describe('a tag that a registry has', () => {
  test.each<[string, Partial<Search>, unknown]>([
    ['is looked up there by one node', { copies: pulled }, PULL],
    ['while others wait', { copies: pulled, lease: lease('asking') }, WAIT],
    [
      'and then get what that node got',
      { copies: pulled, lease: lease('got', { nodeId: 'n2' }) },
      from('b', 'n2'),
    ],
    [
      'is fetched from a peer if the registry fails',
      { copies: pulled, hasRegistryFailed: true },
      from('a', 'n1'),
    ],
    ['does not wait for pending reports', { copies: pulled, isComplete: false }, PULL],
  ])('%s', (_what, search, expected) => {
    expect(find(search)).toEqual(expected);
  });
});

test('rejects an ambiguous name, except on a node that has one of its images', () => {
  const copies = [aCopy('n1', 'a'), aCopy('n2', 'b')];
  expect(find({ copies })).toEqual({
    do: 'refuse',
    namesakes: [
      { id: 'sha256:a', nodeIds: ['n1'] },
      { id: 'sha256:b', nodeIds: ['n2'] },
    ],
  });
  expect(find({ copies: [...copies, aCopy('n0', 'a')] })).toEqual(PULL_WITHOUT_LEASE);
});

test('orders sources by load, breaks ties randomly, and limits the uploads per node', () => {
  const copies = ['n1', 'n2', 'n3'].map((nodeId) => aCopy(nodeId, 'a'));
  const sources = (...loads: number[]): Search['uploads'] =>
    new Map(loads.map((load, index) => [`n${String(index + 1)}`, load]));
  expect(find({ copies, uploads: sources(2, 0, 1) })).toEqual(from('a', 'n2', 'n3', 'n1'));
  expect(find({ copies, random: 0.5 })).toEqual(from('a', 'n2', 'n3', 'n1'));
  expect(find({ copies, uploads: sources(6, 1, 6) })).toEqual(from('a', 'n2'));
  expect(find({ copies, uploads: sources(6, 6, 6) })).toEqual(WAIT);
});
