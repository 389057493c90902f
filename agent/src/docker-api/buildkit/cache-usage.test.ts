import { expect, test } from 'vitest';

import type { BuildCacheRecord } from '../../engine/api/build-api.ts';
import { pruneOptions, toUsageRecord, usageFilter } from './cache-usage.ts';

const step: BuildCacheRecord = {
  id: 'abc',
  kind: 'step',
  parent: 'p',
  description: 'RUN make',
  isInUse: false,
  isShared: true,
  sizeBytes: 5,
  createdAtMs: 1_500,
  lastUsedAtMs: 10_000,
  usageCount: 2,
};
const mount: BuildCacheRecord = { ...step, id: 'def', kind: 'mount', parent: undefined, isShared: false };

test.each([
  [[], ['abc', 'def']],
  [[''], ['abc', 'def']],
  [['type==exec.cachemount'], ['def']],
  [['id~=b,shared'], ['abc']],
  [
    ['id==abc', 'id==def'],
    ['abc', 'def'],
  ],
  [['id~=^(x|d)e'], ['def']],
  [['description~="^RUN m{1,2}",shared'], ['abc']],
  [['description!=RUN make'], []],
])('the filters %o match %o', (filters, ids) => {
  const matches = usageFilter(filters);
  expect(
    [step, mount]
      .map(toUsageRecord)
      .filter(matches)
      .map(({ id }) => id),
  ).toEqual(ids);
});

test('rejects an unknown filter', () => {
  expect(() => usageFilter(['colour==red'])).toThrow(/unknown filter "colour==red"; use one of id/);
});

test('a prune keeps recent and non-matching records, and the reserved space', () => {
  const request = { filter: ['type==regular'], all: true, keepDuration: 5e9, reservedSpace: 7 };
  const { all, keepBytes, isPrunable } = pruneOptions(
    { ...request, maxUsedSpace: 0, minFreeSpace: 0 },
    14_999,
    { cacheBytes: 100, freeBytes: 50 },
  );
  expect({ all, keepBytes }).toEqual({ all: true, keepBytes: 7 });
  expect(isPrunable?.(step)).toBe(false);
  expect(isPrunable?.({ ...step, lastUsedAtMs: 9_999 })).toBe(true);
  expect(isPrunable?.({ ...mount, lastUsedAtMs: 0 })).toBe(false);
});

test.each([
  [{}, 0],
  [{ reservedSpace: 10, maxUsedSpace: 60 }, 60],
  [{ minFreeSpace: 20 }, 130],
  [{ minFreeSpace: 80 }, 70],
  [{ minFreeSpace: 80, maxUsedSpace: 60 }, 60],
  [{ minFreeSpace: 900, reservedSpace: 10 }, 10],
])('with 100 bytes of cache and 50 free, a prune with %o keeps up to %i', (limits, keepBytes) => {
  const request = {
    filter: [],
    all: false,
    keepDuration: 0,
    reservedSpace: 0,
    maxUsedSpace: 0,
    minFreeSpace: 0,
  };
  expect(pruneOptions({ ...request, ...limits }, 0, { cacheBytes: 100, freeBytes: 50 })).toMatchObject({
    keepBytes,
  });
});
