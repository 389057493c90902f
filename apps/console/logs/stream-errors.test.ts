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
  expect(errors.isPermanent).toBe(false);
  errors.recordError({ code, message: 'no' });
  expect(errors.isPermanent).toBe(isPermanent);
});

test('an error for one source is not permanent while others deliver lines', () => {
  const errors = connected();
  errors.recordError({ code: 'not_found', message: 'no service b' });
  errors.markHealthy();
  expect(errors.isPermanent).toBe(false);
  expect(errors.error?.message).toBe('no service b');
  errors.connected();
  expect(errors.isPermanent).toBe(false);
});

test('keeps a warning during a reconnect, and clears it when the connection is healthy', () => {
  const errors = connected();
  errors.recordError({ code: 'unavailable', message: 'no leader' });
  errors.recordStatus(lost(1), 0);
  errors.recordStatus(skipped, 0);
  errors.connected();
  expect([errors.error?.message, errors.notes.length]).toEqual(['no leader', 2]);
  errors.recordStatus(lost(2), 0);
  expect([errors.markHealthy(), errors.markHealthy()]).toEqual([true, false]);
  expect(errors.error).toBeUndefined();
  // The dropped lines are still missing.
  expect(errors.notes).toEqual([skipped, lost(2)]);
});

test('clears the unreachable state on a new line, but not on a late one', () => {
  const errors = connected();
  errors.recordStatus(lost(1), 10_000);
  expect(errors.recordLine(1, 10_250)).toBe(false);
  expect(errors.notes).toEqual([lost(1)]);
  expect(errors.recordLine(2, 20_000)).toBe(false);
  expect(errors.recordLine(1, 20_000)).toBe(true);
  expect(errors.recordLine(1, 20_001)).toBe(false);
  expect(errors.notes).toEqual([]);
});

test('a source that ends after it failed stays unreachable until another connection reads it', () => {
  const errors = connected();
  const ended: SourceStatus = { ...lost(1), state: 'ended' };
  errors.recordStatus(lost(1), 0);
  errors.recordStatus(ended, 0);
  expect([errors.notes, errors.hasGaps]).toEqual([[lost(1)], true]);
  errors.connected();
  errors.recordStatus(ended, 0);
  expect([errors.notes, errors.hasGaps]).toEqual([[ended], false]);
});

test('only failures that can end are requested again', () => {
  const errors = connected();
  errors.recordStatus({ ...lost(-1), notice: { code: 'truncated', shown: 100, total: 101 } }, 0);
  errors.recordError({ code: 'not_found', message: 'no service b' });
  expect(errors.hasGaps).toBe(false);
  errors.recordError({ code: 'unavailable', message: 'no leader' });
  expect(errors.hasGaps).toBe(true);
});
