import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { planCachePrune } from './plan-prune.ts';

const id = (digit: string): string => digit.repeat(64);

describe('pruning', () => {
  const records = [100, 10, 0, 6].map((sizeBytes, index) => ({
    id: id(String(index + 1)),
    kind: 'step' as const,
    parent: undefined,
    description: '',
    isInUse: false,
    isShared: false,
    sizeBytes,
    createdAtMs: 0,
    lastUsedAtMs: index,
    usageCount: 1,
  }));
  const plan = { all: true, keepBytes: 0, isPrunable: () => true };

  test('prunes everything, or the oldest records until the rest fits keepBytes', () => {
    expect(planCachePrune(records, plan)).toHaveLength(4);
    expect(planCachePrune(records, { ...plan, keepBytes: 20 }).map((record) => record.id[0])).toEqual(['1']);
    expect(planCachePrune(records, { ...plan, keepBytes: 1000 })).toEqual([]);
  });

  test('skips records that are in use, shared or excluded by the filter', () => {
    const busy = records.map((record) => ({ ...record, isInUse: true }));
    expect(planCachePrune(busy, plan)).toEqual([]);
    const shared = records.map((record) => ({ ...record, isShared: record.id === id('1') }));
    expect(planCachePrune(shared, { ...plan, all: false }).map((record) => record.id[0])).not.toContain('1');
    expect(planCachePrune(records, { ...plan, isPrunable: ({ id }) => id.startsWith('4') })).toHaveLength(1);
  });

  test('never leaves more than keepBytes when all records are prunable', () => {
    fc.assert(
      fc.property(
        fc.array(fc.nat(1000), { maxLength: 12 }),
        fc.integer({ min: 1, max: 3000 }),
        (sizes, keepBytes) => {
          const some = sizes.map((sizeBytes, index) => ({
            ...(records[0] as (typeof records)[number]),
            id: String(index),
            sizeBytes,
            lastUsedAtMs: index,
          }));
          const gone = planCachePrune(some, { ...plan, keepBytes });
          const left = some.filter((record) => !gone.includes(record));
          expect(left.reduce((sum, record) => sum + record.sizeBytes, 0)).toBeLessThanOrEqual(keepBytes);
          expect(left).toEqual(some.slice(gone.length));
        },
      ),
    );
  });
});
