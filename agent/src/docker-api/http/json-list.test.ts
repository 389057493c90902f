import { writeExactJson } from '@skep/docker-api';
import { expect, test } from 'vitest';

import { encodeJsonList } from './json-list.ts';

const toJson = (value: number): unknown => ({ value, text: 'ä",', gone: undefined, large: 2n ** 63n - 1n });

test('produces the same bytes as encoding the list at once, and yields between batches', async () => {
  for (const [count, expectedYields] of [
    [0, 0],
    [1, 0],
    [250, 0],
    [251, 1],
    [6000, 23],
  ] as const) {
    const items = Array.from({ length: count }, (_, index) => index);
    let yields = 0;
    const chunks = await encodeJsonList(items, toJson, () => {
      yields += 1;
      return Promise.resolve();
    });
    expect(Buffer.concat(chunks).toString()).toBe(`${writeExactJson(items.map(toJson))}\n`);
    expect(yields).toBe(expectedYields);
  }
});
