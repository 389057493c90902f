import fc from 'fast-check';
import { expect, test } from 'vitest';

import { IgnorePatterns, ignoreLines } from '@skep/buildkit/patterns';
import { isSwarmError } from '@skep/kernel';
import { runWorstCases, testSize } from '@skep/kernel/testing';

import { expandWord } from './expand-word.ts';
import { WORST_CASES } from './testing/worst-cases.ts';

const RUNS = { numRuns: testSize({ gate: 500, soak: 50_000 }) };

const textOf = (pieces: string): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...pieces.split('|')), maxLength: 20, size: 'max' });

function isClean(work: () => boolean): boolean {
  try {
    return work();
  } catch (error: unknown) {
    return isSwarmError(error, 'invalid_argument');
  }
}

test('worst-case Dockerfiles end within the limits of memory and CPU time', async () => {
  expect(await runWorstCases(new URL('./testing/worst-cases.ts', import.meta.url), WORST_CASES)).toEqual([]);
}, 600_000);

test('any word expands within its limit, or gives an error', () => {
  const variables = new Map([['A', 'a.b/'.repeat(5)]]);
  fc.assert(
    fc.property(textOf('$A|${A|${B|}|}|:-|:+|?|#|%%|/|//|*|a|\\|"|\''), (word) =>
      isClean(() => expandWord(word, variables).length <= word.length + 2 * 1024 * 1024),
    ),
    RUNS,
  );
});

test('any .dockerignore excludes the content of an excluded directory, or gives an error', () => {
  fc.assert(
    fc.property(textOf('a|b|*|**|?|/|[|]|^|-|\\|.|..|#| |\n|\n'), textOf('a|b|/a'), (text, path) =>
      isClean(() => {
        const patterns = new IgnorePatterns(ignoreLines(text));
        return !patterns.excludes(path) || patterns.excludes(`${path}/b`);
      }),
    ),
    RUNS,
  );
});
