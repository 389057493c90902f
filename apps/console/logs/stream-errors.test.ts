import { expect, test } from 'vitest';

import type { SourceStatus } from './messages.ts';
import { StreamErrors } from './stream-errors.ts';

const lost = (task: number): SourceStatus => ({
  task,
  state: 'unreachable',
  dropped: 0,
  message: 'node worker-1 does not answer',
});
const skipped: SourceStatus = { task: 7, state: 'rate-limited', dropped: 40, message: undefined };

function connected(): StreamErrors {
  const errors = new StreamErrors();
  errors.connected();
  return errors;
}

test.each([
  ['not_found', true],
  ['permission_denied', true],
  ['invalid_argument', true],
  ['unavailable', false],
  ['resource_exhausted', false],
])('the error %s is permanent: %s', (code, isPermanent) => {
  const errors = connected();
  expect(errors.isLasting).toBe(false);
  errors.refuse({ code, message: 'no' });
  expect(errors.isLasting).toBe(isPermanent);
});

test('an error for one source is not permanent while others deliver lines', () => {
  const errors = connected();
  errors.refuse({ code: 'not_found', message: 'no service b' });
  errors.serve();
  expect(errors.isLasting).toBe(false);
  expect(errors.refused?.message).toBe('no service b');
  errors.connected();
  expect(errors.isLasting).toBe(false);
});

test('keeps a warning during a reconnect, and clears it when the connection is healthy', () => {
  const errors = connected();
  errors.refuse({ code: 'unavailable', message: 'no leader' });
  errors.note(lost(1), 0);
  errors.note(skipped, 0);
  errors.connected();
  expect([errors.refused?.message, errors.notes.length]).toEqual(['no leader', 2]);
  errors.note(lost(2), 0);
  expect([errors.serve(), errors.serve()]).toEqual([true, false]);
  expect(errors.refused).toBeUndefined();
  // The dropped lines are still missing.
  expect(errors.notes).toEqual([skipped, lost(2)]);
});

test('clears the unreachable state on a new line, but not on a late one', () => {
  const errors = connected();
  errors.note(lost(1), 10_000);
  expect(errors.hear(1, 10_250)).toBe(false);
  expect(errors.notes).toEqual([lost(1)]);
  expect(errors.hear(2, 20_000)).toBe(false);
  expect(errors.hear(1, 20_000)).toBe(true);
  expect(errors.hear(1, 20_001)).toBe(false);
  expect(errors.notes).toEqual([]);
});
