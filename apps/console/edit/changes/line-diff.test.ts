import fc from 'fast-check';
import { expect, test } from 'vitest';

import { diffParts, lineDiff, type DiffLine } from './line-diff.ts';

const SIGNS = { same: ' ', added: '+', removed: '-' } as const;

function render(lines: readonly DiffLine[]): readonly string[] {
  return lines.map(({ op, text }) => `${SIGNS[op]}${text}`);
}

test('lists removed lines before their replacements', () => {
  const before = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["80:80"]\n';
  const after =
    'services:\n  web:\n    image: nginx:1.28\n    ports: ["80:80"]\n  cache:\n    image: valkey\n';
  expect(render(lineDiff(before, after))).toEqual([
    ' services:',
    '   web:',
    '-    image: nginx:1.27',
    '+    image: nginx:1.28',
    '     ports: ["80:80"]',
    '+  cache:',
    '+    image: valkey',
  ]);
});

test('produces a minimal diff that reconstructs both texts with line numbers', () => {
  const text = fc
    .array(fc.constantFrom('a', 'b', 'c', ''), { maxLength: 12 })
    .map((lines) => lines.join('\n'));
  fc.assert(
    fc.property(text, text, (before, after) => {
      const lines = lineDiff(before, after);
      const of = (side: 'before' | 'after') =>
        lines.flatMap((line) => (line[side] === undefined ? [] : [[line[side], line.text]]));
      const expected = (one: string) =>
        one.replace(/\n$/, '') === '' && !one.includes('\n')
          ? []
          : one
              .replace(/\n$/, '')
              .split('\n')
              .map((line, at) => [at + 1, line]);
      expect(of('before')).toEqual(expected(before));
      expect(of('after')).toEqual(expected(after));
      expect(lines.filter(({ op }) => op !== 'same').length).toBe(fewestChanges(before, after));
    }),
  );
});

/** Reference implementation: exhaustive search with memoization. */
function fewestChanges(before: string, after: string): number {
  const [a, b] = [before, after].map((text) =>
    text.split('\n').slice(0, text.endsWith('\n') || text === '' ? -1 : undefined),
  );
  const memo = new Map<string, number>();
  const from = (x: number, y: number): number => {
    const key = `${String(x)} ${String(y)}`;
    const found =
      memo.get(key) ??
      (x === a!.length || y === b!.length
        ? a!.length - x + b!.length - y
        : a![x] === b![y]
          ? from(x + 1, y + 1)
          : 1 + Math.min(from(x + 1, y), from(x, y + 1)));
    memo.set(key, found);
    return found;
  };
  return from(0, 0);
}

test('falls back to one removed and one added block for very different texts', () => {
  const many = (prefix: string) =>
    Array.from({ length: 3_000 }, (_, at) => `${prefix}${String(at)}`).join('\n');
  const lines = lineDiff(`top\n${many('a')}\nend`, `top\n${many('b')}\nend`);
  expect(lines.map(({ op }) => op)).toEqual([
    'same',
    ...Array.from({ length: 3_000 }, () => 'removed'),
    ...Array.from({ length: 3_000 }, () => 'added'),
    'same',
  ]);
});

test('collapses lines far from a change, except for a single line', () => {
  const before = Array.from({ length: 20 }, (_, at) => String(at));
  const parts = diffParts(lineDiff(before.join('\n'), before.with(10, 'new').join('\n')), 2);
  expect(parts.map(({ isQuiet, lines }) => [isQuiet, lines.length])).toEqual([
    [true, 8],
    [false, 6],
    [true, 7],
  ]);
  const near = diffParts(lineDiff('0\n1\n2\n3', '0\n1\n2\nnew'), 2);
  expect(near.map(({ isQuiet }) => isQuiet)).toEqual([false, false]);
});
