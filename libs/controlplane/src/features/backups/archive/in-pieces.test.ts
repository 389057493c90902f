import { expect, test } from 'vitest';

import { inPieces } from './in-pieces.ts';

const cut = async (chunks: readonly string[], size: number): Promise<[string, boolean][]> => {
  const source = (async function* () {
    yield* await Promise.resolve(chunks.map((chunk) => Buffer.from(chunk)));
  })();
  const pieces: [string, boolean][] = [];
  for await (const { data, isLast } of inPieces(source, size)) {
    pieces.push([Buffer.from(data).toString(), isLast]);
  }
  return pieces;
};

test.each([
  [[], [['', true]]],
  [['abcd'], [['abcd', true]]],
  [
    ['ab', 'cde'],
    [
      ['abcd', false],
      ['e', true],
    ],
  ],
  [
    ['abcdefghi'],
    [
      ['abcd', false],
      ['efgh', false],
      ['i', true],
    ],
  ],
])('splits %j into pieces of 4 bytes', async (chunks, expected) => {
  expect(await cut(chunks, 4)).toEqual(expected);
});
