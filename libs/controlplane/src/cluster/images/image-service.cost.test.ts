import type { ImageSource, RpcRequest } from '@skep/wire';
import { expect, test } from 'vitest';

import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { ImageIndex } from './image-index.ts';
import { ImageService } from './image-service.ts';
import { anImage } from './testing/copies.ts';

/** A leader whose node n0 has the image `app`. */
class Leader {
  nowMs = 1_000;
  readonly #cluster = new MiniCluster();
  readonly #index = new ImageIndex();
  readonly #service = new ImageService({
    clock: { nowMs: () => this.nowMs, monotonicMs: () => this.nowMs },
    index: this.#index,
    random: () => 0,
    view: (fn) => fn(this.#cluster.store.view()),
    readCopy: (packed) => packed,
  });
  #count = 0;

  constructor() {
    this.#cluster.addNode('n0');
    this.#index.record('n0', { t: 'images', port: 7946, images: [anImage('a')] });
  }

  /** Lets the next node (n1, n2, ...) search for the image, and returns its preferred source. */
  pull(changes: Partial<RpcRequest<'findImage'>> = {}): string | undefined {
    this.#count += 1;
    const nodeId = `n${String(this.#count)}`;
    this.#cluster.addNode(nodeId);
    this.#index.record(nodeId, { t: 'images', port: 7946, images: [] });
    const channel = {
      id: this.#count,
      peer: undefined,
      query: {},
      remoteAddress: '',
      isOpen: true,
      onClose: () => undefined,
    };
    const request = { image: 'app', failedNodes: [], hasRegistryFailed: false, canRelay: true, ...changes };
    const response = this.#service.find(request, { nodeId, channel });
    const sources: readonly ImageSource[] = response.t === 'nodes' ? response.sources : [];
    // The node with the image is always listed, for the manifest and as the fallback.
    expect(sources[0]?.nodeId).toBe('n0');
    return (sources.find(({ isRelay }) => isRelay === true) ?? sources[0])?.nodeId;
  }
}

test.each([
  [8, 1],
  [64, 4],
])(
  'for %i nodes, the first node uploads an image %i times and every other node at most once',
  (count, uploads) => {
    const leader = new Leader();
    const sources = Array.from({ length: count }, () => leader.pull());
    const relays = sources.filter((nodeId) => nodeId !== 'n0');
    expect([count - relays.length, new Set(relays).size]).toEqual([uploads, relays.length]);
  },
);

test('a node that cannot relay neither gets a relay nor becomes one', () => {
  const leader = new Leader();
  const direct = { canRelay: undefined };
  expect([leader.pull(direct), leader.pull(), leader.pull(direct), leader.pull()]).toEqual([
    'n0',
    'n0',
    'n0',
    'n2',
  ]);
});

test('a node that has failed, or that started long ago, is not a relay', () => {
  const leader = new Leader();
  expect([leader.pull(), leader.pull({ failedNodes: ['n1'] })]).toEqual(['n0', 'n0']);
  leader.nowMs += 6_000;
  expect(leader.pull()).toBe('n0');
});
