import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import type { BuildCacheRecord } from '../api/build-api.ts';
import type { ImageNeeds } from '../api/shared-images.ts';
import {
  hasExpired,
  isObsolete,
  nextToCollect,
  standaloneNeeds,
  usedInodesPercent,
  usedPercent,
  type UnusedImage,
} from './gc-policy.ts';

const LIMITS = { nowMs: 1000, minAgeMs: 100 };

const image = (id: string, changes: Partial<UnusedImage> = {}): UnusedImage => ({
  ...{ id, tags: [], isAnonymous: false, isInRegistry: false, isFromPeer: false, lastUsedAtMs: 0 },
  ...changes,
});
const record = (id: string, changes: Partial<BuildCacheRecord> = {}): BuildCacheRecord => ({
  ...{ id, kind: 'step', parent: undefined, description: '', isInUse: false, isShared: false },
  ...{ sizeBytes: 1, createdAtMs: 0, lastUsedAtMs: 0, usageCount: 1 },
  ...changes,
});
const needsOf = (spare: string[], unneeded: string[], superseded: string[] = []): ImageNeeds => ({
  spare: new Set(spare),
  unneeded: new Set(unneeded),
  superseded: new Set(superseded),
});

/** Returns the IDs in the order in which a disk that stays full loses them. */
function removalOrder(
  images: UnusedImage[],
  cache: BuildCacheRecord[],
  needs: ImageNeeds | undefined,
): string[] {
  const next = nextToCollect({ images, cache }, needs, LIMITS);
  if (next === undefined) {
    return [];
  }
  const ids = 'imageId' in next ? [next.imageId] : next.cacheIds;
  const remains = ({ id }: { id: string }): boolean => !ids.includes(id);
  return [...ids, ...removalOrder(images.filter(remains), cache.filter(remains), needs)];
}

test.each<[string, Partial<UnusedImage>, ImageNeeds, boolean]>([
  ['has lost its tag', {}, needsOf([], ['a']), true],
  ['has lost its tag, and a rollback needs it', {}, needsOf(['a'], []), false],
  ['never had a tag', { isAnonymous: true }, needsOf(['a'], ['a'], ['a']), false],
  ['a user has tagged', { tags: ['user'] }, needsOf(['a'], ['a'], ['a']), false],
  ['was built for a stack that no longer needs it', { tags: ['stack'] }, needsOf([], ['a']), true],
  [
    'was built for a stack, and tagged by a user',
    { tags: ['stack', 'user'] },
    needsOf([], ['a'], ['a']),
    false,
  ],
  ['was built through a manager', { tags: ['cluster'] }, needsOf([], ['a']), false],
  ['was built through a manager, and superseded', { tags: ['cluster'] }, needsOf([], ['a'], ['a']), true],
])('decides whether an image is obsolete that %s', (_, changes, needs, expected) => {
  expect(isObsolete(image('a', changes), needs)).toBe(expected);
});

describe('nextToCollect', () => {
  const images = [
    image('needed', { lastUsedAtMs: 1 }),
    image('pulled-2', { tags: ['user'], lastUsedAtMs: 3 }),
    image('pulled-1', { tags: ['user'], lastUsedAtMs: 2 }),
    image('obsolete-2', { lastUsedAtMs: 86_400_000 }),
    image('obsolete-1', { lastUsedAtMs: 9 }),
    image('recent', { lastUsedAtMs: 950 }),
    image('last-copy', { tags: ['user'] }),
  ];
  const cache = [
    record('cache-2', { lastUsedAtMs: 999 }),
    record('cache-1', { kind: 'mount' }),
    record('running', { isInUse: true }),
    record('shared', { isShared: true }),
  ];

  test('takes obsolete images, build cache, and spare images, each least recently used first', () => {
    const ids = images.map(({ id }) => id);
    expect(removalOrder(images, cache, needsOf(ids.slice(0, -1), ids.slice(1)))).toEqual([
      ...['obsolete-1', 'obsolete-2', 'cache-1', 'cache-2'],
      ...['pulled-1', 'pulled-2', 'needed'],
    ]);
  });

  test('keeps the build of a stack for a day, unless a newer one is deployed', () => {
    const built = [
      image('waiting', { tags: ['stack'] }),
      image('replaced', { tags: ['stack'] }),
      image('abandoned', { tags: ['stack'], lastUsedAtMs: -86_400_000 }),
    ];
    const needs = needsOf([], ['waiting', 'replaced', 'abandoned'], ['replaced']);
    expect(removalOrder(built, [], needs)).toEqual(['abandoned', 'replaced']);
  });

  test('takes only build cache without a leader', () => {
    expect(removalOrder(images, cache, undefined)).toEqual(['cache-1', 'cache-2']);
  });

  test('outside a swarm, takes only images that a registry has or that have lost their tag', () => {
    const arbitrary = fc.record({
      id: fc.string(),
      tags: fc.subarray<UnusedImage['tags'][number]>(['stack', 'cluster', 'user']),
      isAnonymous: fc.boolean(),
      isInRegistry: fc.boolean(),
      isFromPeer: fc.boolean(),
      lastUsedAtMs: fc.nat(1000),
    });
    fc.assert(
      fc.property(fc.uniqueArray(arbitrary, { selector: ({ id }) => id }), (all) => {
        const removed = removalOrder(all, [], standaloneNeeds(all));
        for (const each of all.filter(({ id }) => removed.includes(id))) {
          expect(each).toMatchObject({ isAnonymous: false, isFromPeer: false });
          expect(each.isInRegistry || each.tags.length === 0).toBe(true);
          expect(each.lastUsedAtMs).toBeLessThanOrEqual(900);
        }
      }),
    );
  });
});

test('nothing expires because the clock was set back', () => {
  const limits = { nowMs: 1000, maxAgeMs: 100 };
  expect([900, 901, 5000].map((lastUsedAtMs) => hasExpired({ lastUsedAtMs }, limits))).toEqual([
    true,
    false,
    false,
  ]);
});

test('computes disk usage like df, excluding reserved blocks', () => {
  expect(usedPercent({ blocks: 100, bfree: 50, bavail: 25 })).toBeCloseTo(66.67, 1);
  expect(usedPercent({ blocks: 0, bfree: 0, bavail: 0 })).toBe(0);
  expect(usedInodesPercent({ files: 100, ffree: 25 })).toBe(75);
  expect(usedInodesPercent({ files: 0, ffree: 0 })).toBe(0);
});
