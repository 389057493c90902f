import { expect, test } from 'vitest';

import { advanceKeys, newKeyPair, type NodeKeys } from './node-keys.ts';

const INTERVAL_MS = 1000;
const current = newKeyPair(5000, 0);
const next = newKeyPair(5000, 1);

function advance(
  keys: NodeKeys,
  { publicKey = current.publicKey, generation = 0, nowMs = 5000, canExpire = true },
): NodeKeys {
  const self = { nodeId: 'n1', publicKey, port: 1, rotation: { generation, intervalMs: INTERVAL_MS } };
  return advanceKeys(keys, { self, nowMs, canExpire, newKeyPair: () => next });
}

test.each([
  ['a young key', { nowMs: 5999 }, false],
  ['an old key', { nowMs: 6000 }, true],
  ['an old key that must stay in use', { nowMs: 6000, canExpire: false }, false],
  ['a key from the future', { nowMs: 4000 }, true],
  ['a key whose rotation was requested', { generation: 1, canExpire: false }, true],
])('decides whether to replace %s', (_, input, isReplaced) => {
  expect(advance({ current }, input)).toEqual(isReplaced ? { current, next } : { current });
});

test('switches to the next key only when the leader distributes it', () => {
  expect(advance({ current, next }, { generation: 2 })).toEqual({ current, next });
  expect(advance({ current, next }, { publicKey: next.publicKey })).toEqual({ current: next });
});

test('keeps an old key while the leader does not know it', () => {
  const keys = { current };
  expect(advanceKeys(keys, { self: undefined, canExpire: true, nowMs: 1e12, newKeyPair })).toBe(keys);
});
