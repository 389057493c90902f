import { expect, test } from 'vitest';

import { jsonChunks, listResponse } from './list-response.ts';

const view = (value: number): object => ({ value, text: 'ä"', gone: undefined });
const toText = (value: number): string => JSON.stringify(view(value));

test('a chunked page equals its JSON, and yields to the event loop between chunks', async () => {
  for (const [count, expected] of [
    [0, 0],
    [1, 0],
    [250, 0],
    [251, 1],
    [6000, 23],
  ] as const) {
    const items = Array.from({ length: count }, (_, index) => index);
    let yields = 0;
    const chunks = await jsonChunks({ items, next: 'c', rev: 7 }, toText, () => {
      yields += 1;
      return Promise.resolve();
    });
    expect(Buffer.concat(chunks).toString()).toBe(
      JSON.stringify({ items: items.map(view), next: 'c', rev: 7 }),
    );
    expect(yields).toBe(expected);
  }
});

test('the response has its length in bytes', async () => {
  const response = await listResponse({ items: [1, 2], rev: 7 }, toText);
  expect(response.getHeaders()).toMatchObject({
    type: 'application/json; charset=utf-8',
    length: Buffer.byteLength(JSON.stringify({ items: [view(1), view(2)], rev: 7 })),
  });
});
