import { expect, test } from 'vitest';

import { OldNews } from './old-news.ts';

test('warns once about stale responses', () => {
  const told: string[] = [];
  const news = new OldNews((text) => told.push(text));
  news.look(undefined);
  expect(told).toEqual([]);
  news.look('2026-01-02T03:04:05.000Z');
  news.look('2026-01-02T03:04:05.000Z');
  expect(told).toEqual([expect.stringContaining('last known state as of 2026-01-02T03:04:05.000Z')]);
});
