import { expect, test } from 'vitest';

import { isRotationDue, newKeyPair } from './node-keys.ts';

const key = newKeyPair(5000, 0);

test.each([
  ['a young key', { nowMs: 5999 }, false],
  ['an old key', { nowMs: 6000 }, true],
  ['an old key that must stay in use', { nowMs: 6000, canExpire: false }, false],
  ['an old key that the leader does not know', { nowMs: 6000, publicKey: 'other' }, false],
  ['a key from the future', { nowMs: 4000 }, true],
  ['a key whose rotation was requested', { generation: 1, canExpire: false }, true],
])('decides whether to replace %s', (_, changes, isDue) => {
  const defaults = { publicKey: key.publicKey, generation: 0, nowMs: 5000, canExpire: true };
  const { publicKey, generation, ...input } = { ...defaults, ...changes };
  const self = { nodeId: 'n1', publicKey, port: 1, rotation: { generation, intervalMs: 1000 } };
  expect(isRotationDue(key, { ...input, self })).toBe(isDue);
});
