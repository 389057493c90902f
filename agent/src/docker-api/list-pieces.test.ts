import { writeExactJson } from '@skep/docker-api';
import { expect, test } from 'vitest';

import { listPieces } from './list-pieces.ts';

const toJson = (value: number): unknown => ({ value, text: 'ä",', gone: undefined, large: 2n ** 63n - 1n });

test('produces the same bytes as encoding the list at once, and yields between batches', async () => {
  for (const [count, wanted] of [
    [0, 0],
    [1, 0],
    [250, 0],
    [251, 1],
    [6000, 23],
  ] as const) {
    const items = Array.from({ length: count }, (_, index) => index);
    let turns = 0;
    const pieces = await listPieces(items, toJson, () => {
      turns += 1;
      return Promise.resolve();
    });
    expect(Buffer.concat(pieces).toString()).toBe(`${writeExactJson(items.map(toJson))}\n`);
    expect(turns).toBe(wanted);
  }
});
