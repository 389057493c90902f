import fc from 'fast-check';
import { expect, test } from 'vitest';

import { LevelCounts, LogMatcher, LogPage, patternError } from './index.ts';

test('merged histograms equal one histogram of all lines, in at most 120 bars', () => {
  const times = fc.array(fc.oneof(fc.nat(200_000), fc.nat(2_000_000_000)), { minLength: 1 });
  fc.assert(
    fc.property(fc.array(times, { minLength: 1, maxLength: 4 }), (parts) => {
      const [all, merged] = [new LevelCounts(), new LevelCounts()];
      for (const part of parts) {
        const counts = new LevelCounts();
        for (const atMs of part) {
          counts.add(atMs, atMs % 2 === 0 ? 'E' : null);
          all.add(atMs, atMs % 2 === 0 ? 'E' : null);
        }
        merged.merge(counts.toHistogram() ?? expect.unreachable());
      }
      const { bars = [] } = merged.toHistogram() ?? {};
      expect(merged.toHistogram()).toEqual(all.toHistogram());
      expect(bars.length).toBeLessThanOrEqual(120);
      expect(bars.flat().reduce((sum, count) => sum + count)).toBe(parts.flat().length);
    }),
  );
});

test('a page releases only final lines, and keeps lines of one time together', () => {
  const page = new LogPage<{ tsNs: string; text: string }>(2);
  page.add(['10', '8', '8', '7'].map((tsNs) => ({ tsNs, text: '' })));
  expect(page.take('9')).toHaveLength(1);
  expect([page.isFull, page.fromNs]).toEqual([false, '9']);
  expect(page.take('0')).toHaveLength(2);
  expect([page.isFull, page.fromNs]).toEqual([true, '8']);
});

test('a page of huge lines ends early', () => {
  const page = new LogPage<{ tsNs: string; text: string }>(100);
  page.add(
    Array.from({ length: 9 }, (_, index) => ({ tsNs: String(index + 1), text: 'x'.repeat(1024 ** 2) })),
  );
  expect(page.take('0')).toHaveLength(4);
  expect([page.isFull, page.fromNs]).toEqual([true, '6']);
});

test('text matches literally, across color codes, and ignoring case', () => {
  const matcher = new LogMatcher({ pattern: 'é.(b' });
  expect(matcher.marksIn('\u001b[1m-É\u001b[0m.(B')).toEqual([1, 5]);
  expect(matcher.matchesText('éx(b')).toBe(false);
  expect(patternError({ pattern: 'a: (', isRegex: true })).toBe('Unterminated group');
});
