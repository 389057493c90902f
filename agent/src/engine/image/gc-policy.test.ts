import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { nextToCollect, usedPercent, type CollectableImage } from './gc-policy.ts';

const IMAGE: CollectableImage = {
  id: 'a',
  isInUse: false,
  isDangling: false,
  isFetchable: true,
  lastUsedAtMs: 0,
};
const LIMITS = { nowMs: 1000, minAgeMs: 100 };

describe('nextToCollect', () => {
  test.each<[string, Partial<CollectableImage>, boolean]>([
    ['can be pulled again', {}, true],
    ['has no name', { isDangling: true, isFetchable: false }, true],
    ['was pulled while the clock was ahead', { lastUsedAtMs: 86_400_000 }, true],
    ['is in a registry, and is the last copy of a good revision', { isSpare: false }, false],
    ['is in use', { isInUse: true }, false],
    ['exists nowhere else', { isFetchable: false }, false],
    ['is on other nodes, in no registry', { isFetchable: false, isSpare: true }, true],
    [
      'has no name, and is needed by the cluster',
      { isDangling: true, isFetchable: false, isSpare: false },
      false,
    ],
    ['was used a moment ago', { lastUsedAtMs: 950 }, false],
  ])('decides on an image that %s', (_, overrides, isCollected) => {
    expect(nextToCollect([{ ...IMAGE, ...overrides }], LIMITS) !== undefined).toBe(isCollected);
  });

  test('prefers dangling images, then the least recently used', () => {
    const named = { ...IMAGE, id: 'named', lastUsedAtMs: 1 };
    const dangling = { ...IMAGE, id: 'dangling', isDangling: true, lastUsedAtMs: 9 };
    const recent = { ...IMAGE, id: 'recent', lastUsedAtMs: 5 };
    expect(nextToCollect([recent, named, dangling], LIMITS)?.id).toBe('dangling');
    expect(nextToCollect([recent, named], LIMITS)?.id).toBe('named');
    expect(nextToCollect([], LIMITS)).toBeUndefined();
  });

  test('never selects an image that is in use, was used recently, or has a local-only tag', () => {
    const image = fc.record({
      id: fc.string(),
      isInUse: fc.boolean(),
      isDangling: fc.boolean(),
      isFetchable: fc.boolean(),
      lastUsedAtMs: fc.nat(2000),
    });
    fc.assert(
      fc.property(fc.array(image), (images) => {
        const chosen = nextToCollect(images, LIMITS);
        expect(chosen === undefined || !chosen.isInUse).toBe(true);
        expect(chosen === undefined || chosen.isDangling || chosen.isFetchable).toBe(true);
        expect(chosen === undefined || chosen.lastUsedAtMs <= 900).toBe(true);
      }),
    );
  });
});

test('computes disk usage like df, excluding reserved blocks', () => {
  expect(usedPercent({ blocks: 100, bfree: 50, bavail: 25 })).toBeCloseTo(66.67, 1);
  expect(usedPercent({ blocks: 0, bfree: 0, bavail: 0 })).toBe(0);
});
