import { expect, test } from 'vitest';

import { isGone } from './socket-adapter.ts';

test('treats a missing pong as a dead client, unless the socket is paused', () => {
  expect(isGone({ isPaused: false }, false)).toBe(true);
  expect(isGone({ isPaused: false }, true)).toBe(false);
  expect(isGone({ isPaused: true }, false)).toBe(false);
});
