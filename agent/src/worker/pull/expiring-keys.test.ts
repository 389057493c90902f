import { expect, test } from 'vitest';

import { ExpiringKeys } from './expiring-keys.ts';

test('holds a key until its TTL expires', () => {
  const keys = new ExpiringKeys();
  keys.add('app:1', { nowMs: 100, forMs: 10 });
  expect([keys.has('app:1', 109), keys.has('app:1', 110), keys.has('app:2', 100)]).toEqual([
    true,
    false,
    false,
  ]);
});

test('evicts expired keys', () => {
  const keys = new ExpiringKeys();
  for (let index = 0; index < 1000; index += 1) {
    keys.add(`app:${String(index)}`, { nowMs: index, forMs: 3 });
  }
  expect(keys.size).toBe(3);
});

test('a key expires when the clock is set back', () => {
  const keys = new ExpiringKeys();
  keys.add('a', { nowMs: 86_400_000, forMs: 1000 });
  expect([keys.has('a', 86_400_000), keys.has('a', 0)]).toEqual([true, false]);
});
