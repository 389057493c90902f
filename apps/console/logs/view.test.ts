import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { NO_FILTER, createMatcher } from './matcher.ts';
import { LogRing, type LogLine } from './ring.ts';
import { isoTime, millisecondsOf } from './time.ts';
import { LogView } from './view.ts';

function line(text: string, part: Partial<LogLine> = {}): Omit<LogLine, 'seq'> {
  return { tsNs: '1700000000123000000', task: 0, isErr: false, level: 'I', text, isLate: false, ...part };
}

describe('ring', () => {
  test('keeps the newest lines within its bounds', () => {
    fc.assert(
      fc.property(
        fc.array(fc.string({ maxLength: 30 }), { maxLength: 300 }),
        fc.integer({ min: 1, max: 40 }),
        (texts, lines) => {
          const ring = new LogRing({ lines, bytes: 1_000_000 });
          texts.forEach((text) => ring.push(line(text)));
          const newest = texts.slice(-lines);
          expect(ring.size).toBe(newest.length);
          expect(ring.end).toBe(texts.length);
          expect(newest.map((_, index) => ring.at(ring.first + index)?.text)).toEqual(newest);
          expect(ring.at(ring.first - 1)).toBeUndefined();
        },
      ),
    );
  });

  test('is also bounded by size, but always keeps one line', () => {
    const ring = new LogRing({ lines: 1_000, bytes: 1_000 });
    for (let index = 0; index < 50; index += 1) {
      ring.push(line('x'.repeat(100)));
    }
    expect(ring.size).toBe(3);
    ring.push(line('y'.repeat(10_000)));
    expect(ring.size).toBe(1);
  });

  test('keeps sequence numbers correct across compactions', () => {
    const ring = new LogRing({ lines: 10, bytes: 1_000_000 });
    for (let index = 0; index < 20_000; index += 1) {
      ring.push(line(String(index)));
    }
    expect(ring.at(19_999)?.text).toBe('19999');
    expect(ring.first).toBe(19_990);
  });
});

describe('matcher', () => {
  const matches = (filter: Partial<typeof NO_FILTER>, subject: Omit<LogLine, 'seq'>) => {
    const matcher = createMatcher({ ...NO_FILTER, ...filter });
    return 'error' in matcher ? matcher.error : matcher.matches({ ...subject, seq: 0 });
  };

  test.each([
    [{ pattern: 'refused' }, 'connection REFUSED', true],
    [{ pattern: 'refused', isCaseSensitive: true }, 'connection REFUSED', false],
    [{ pattern: 'a.c' }, 'abc', false],
    [{ pattern: 'a.c', isRegex: true }, 'abc', true],
    [{ pattern: 'ready on' }, '\u001b[32mready\u001b[0m on :80', true],
  ])('%j of %j', (filter, text, isMatch) => {
    expect(matches(filter, line(text))).toBe(isMatch);
  });

  test('hides levels and tasks', () => {
    expect(matches({ hiddenLevels: ['I'] }, line('x', { level: null }))).toBe(false);
    expect(matches({ hiddenTasks: [2] }, line('x', { task: 2 }))).toBe(false);
  });

  test('reports an invalid pattern', () => {
    expect(matches({ pattern: '(', isRegex: true }, line('x'))).toMatch(/unterminated/i);
  });
});

describe('view', () => {
  test('filters lines added before and after the filter is set', () => {
    fc.assert(
      fc.property(fc.array(fc.constantFrom('a', 'b', 'ab'), { maxLength: 60 }), fc.nat(60), (texts, at) => {
        const view = new LogView({ lines: 20, bytes: 1_000_000 });
        texts.slice(0, at).forEach((text) => {
          view.push(line(text));
        });
        view.setFilter({ ...NO_FILTER, pattern: 'a' });
        texts.slice(at).forEach((text) => {
          view.push(line(text));
        });
        const expected = texts.slice(-20).filter((text) => text.includes('a'));
        expect(view.slice(0, view.shownCount).map(({ text }) => text)).toEqual(expected);
        expect(view.total).toBe(Math.min(20, texts.length));
      }),
    );
  });

  test('keeps the filter after an invalid pattern', () => {
    const view = new LogView();
    view.push(line('a'));
    expect(view.setFilter({ ...NO_FILTER, pattern: '(', isRegex: true })).toBeTypeOf('string');
    expect(view.shownCount).toBe(1);
  });

  test('counts levels over all lines', () => {
    const view = new LogView();
    view.push(line('a', { level: 'E' }));
    view.push(line('b', { level: null }));
    expect(view.counts).toEqual({ E: 1, W: 0, I: 1, D: 0 });
  });
});

describe('match highlighting', () => {
  const view = new LogView();
  view.push(line('\u001b[31mrefused\u001b[0m and Refused again'));
  const marks = (filter: Partial<typeof NO_FILTER>) => {
    view.setFilter({ ...NO_FILTER, ...filter });
    return view.slice(0, 1)[0]?.marks;
  };

  test('uses offsets in the text without escape sequences', () => {
    expect(marks({ pattern: 'refused' })).toEqual([0, 7, 12, 19]);
    expect(marks({ pattern: 'refused', isCaseSensitive: true })).toEqual([0, 7]);
    expect(marks({ pattern: 'x*', isRegex: true })).toBeUndefined();
    expect(marks({})).toBeUndefined();
  });
});

test('a time range filters the lines but not the histogram', () => {
  const view = new LogView();
  for (let second = 0; second < 10; second += 1) {
    view.push(line(`line ${String(second)}`, { tsNs: `${String(1_000 * (100 + second))}000000` }));
  }
  view.setFilter({ ...NO_FILTER, cut: { fromMs: 103_000, toMs: 105_000 } });
  view.push(line('line 10', { tsNs: '110000000000' }));
  expect(view.slice(0, 9).map(({ text }) => text)).toEqual(['line 3', 'line 4']);
  expect(view.toText(() => 'web.1')).toMatch(/web\.1 line 3\n.* line 4$/);
  expect(view.histogram()?.bars).toHaveLength(11);
});

test('the histogram drops evicted lines', () => {
  const view = new LogView({ lines: 3, bytes: 1_000_000 });
  for (let second = 0; second < 10; second += 1) {
    view.push(line('x', { tsNs: `${String(1_000 * (100 + second))}000000` }));
  }
  expect(view.histogram()).toMatchObject({ fromMs: 107_000, stepMs: 1_000 });
  expect(view.histogram()?.bars).toHaveLength(3);
});

test('converts nanosecond timestamps to milliseconds', () => {
  expect(millisecondsOf('1700000000123456789')).toBe(1_700_000_000_123);
  expect(isoTime('1700000000123456789')).toBe('2023-11-14T22:13:20.123Z');
  expect(isoTime('')).toBe('');
});

describe('cutoff', () => {
  const at = (second: number) => line(String(second), { tsNs: `${String(second)}000000000`, level: 'E' });

  test('lines before the common start are in neither the list, the counts, the histogram nor the text', () => {
    const view = new LogView();
    view.push(at(10));
    view.push(at(500));
    view.setStart(400_000);
    view.push(at(20));
    expect(view.cutoff).toEqual({ atMs: 400_000, reason: 'tail' });
    expect([view.total, view.shownCount, view.counts.E, view.histogram()?.fromMs]).toEqual([
      1, 1, 1, 500_000,
    ]);
    expect(view.toText(() => 'web.1')).toBe('1970-01-01T00:08:20.000Z web.1 500');
    view.setStart(undefined);
    expect([view.cutoff, view.total, view.counts.E]).toEqual([undefined, 3, 3]);
  });

  test('a full buffer is complete only after its newest evicted line', () => {
    const view = new LogView({ lines: 2, bytes: 1_000_000 });
    view.setStart(15_000);
    [30, 10, 20, 40].forEach((second) => view.push(at(second)));
    expect([view.cutoff, view.total]).toEqual([{ atMs: 30_000, reason: 'buffer' }, 2]);
  });
});

test('counts the filtered lines before a time', () => {
  const view = new LogView();
  for (const [index, text] of ['a', 'b', 'a', 'a', 'b'].entries()) {
    view.push(line(text, { tsNs: `${String(index + 1)}000000` }));
  }
  expect([1, 4, 9].map((atMs) => view.countBefore(atMs))).toEqual([0, 3, 5]);
  view.setFilter({ ...NO_FILTER, pattern: 'a' });
  expect(view.countBefore(4)).toBe(2);
});
