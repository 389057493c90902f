import { expect, test } from 'vitest';

import type { SourceNote } from './messages.ts';
import { Troubles } from './troubles.ts';

const lost = (task: number): SourceNote => ({
  task,
  state: 'unreachable',
  dropped: 0,
  message: 'node worker-1 does not answer',
});
const skipped: SourceNote = { task: 7, state: 'rate-limited', dropped: 40, message: undefined };

function connected(): Troubles {
  const troubles = new Troubles();
  troubles.connected();
  return troubles;
}

test.each([
  ['not_found', true],
  ['permission_denied', true],
  ['invalid_argument', true],
  ['unavailable', false],
  ['resource_exhausted', false],
])('the error %s is permanent: %s', (code, isLasting) => {
  const troubles = connected();
  expect(troubles.isLasting).toBe(false);
  troubles.refuse({ code, message: 'no' });
  expect(troubles.isLasting).toBe(isLasting);
});

test('an error for one source is not permanent while others deliver lines', () => {
  const troubles = connected();
  troubles.refuse({ code: 'not_found', message: 'no service b' });
  troubles.serve();
  expect(troubles.isLasting).toBe(false);
  expect(troubles.refused?.message).toBe('no service b');
  troubles.connected();
  expect(troubles.isLasting).toBe(false);
});

test('keeps a warning during a reconnect, and clears it when the connection is healthy', () => {
  const troubles = connected();
  troubles.refuse({ code: 'unavailable', message: 'no leader' });
  troubles.note(lost(1), 0);
  troubles.note(skipped, 0);
  troubles.connected();
  expect([troubles.refused?.message, troubles.notes.length]).toEqual(['no leader', 2]);
  troubles.note(lost(2), 0);
  expect([troubles.serve(), troubles.serve()]).toEqual([true, false]);
  expect(troubles.refused).toBeUndefined();
  // The dropped lines are still missing.
  expect(troubles.notes).toEqual([skipped, lost(2)]);
});

test('clears the unreachable state on a new line, but not on a late one', () => {
  const troubles = connected();
  troubles.note(lost(1), 10_000);
  expect(troubles.hear(1, 10_250)).toBe(false);
  expect(troubles.notes).toEqual([lost(1)]);
  expect(troubles.hear(2, 20_000)).toBe(false);
  expect(troubles.hear(1, 20_000)).toBe(true);
  expect(troubles.hear(1, 20_001)).toBe(false);
  expect(troubles.notes).toEqual([]);
});
