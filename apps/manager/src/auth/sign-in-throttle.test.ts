import { expect, test } from 'vitest';

import { ManualClock, isSwarmError } from '@skep/kernel';

import { SignInThrottle, type Attempt } from './sign-in-throttle.ts';

const ANN: Attempt = { subject: 'account ann', address: '192.0.2.1' };

/** Makes a failed attempt. Returns the required wait in seconds. */
function fail(throttle: SignInThrottle, attempt: Attempt): number {
  try {
    throttle.begin(attempt);
    return 0;
  } catch (error: unknown) {
    expect(isSwarmError(error, 'resource_exhausted')).toBe(true);
    return isSwarmError(error) ? Number(error.details['retryAfterSeconds']) : -1;
  }
}

test('allows five failures, then doubles the delay up to 15 minutes', () => {
  const clock = new ManualClock();
  const throttle = new SignInThrottle(clock);
  const waits: number[] = [];
  for (let failure = 0; failure < 18; failure += 1) {
    const wait = fail(throttle, ANN);
    waits.push(wait);
    if (wait > 0) {
      clock.advance(wait * 1000);
      expect(fail(throttle, ANN)).toBe(0);
    }
  }
  expect(waits.slice(0, 9)).toEqual([0, 0, 0, 0, 0, 1, 2, 4, 8]);
  expect(waits.at(-1)).toBe(900);
});

test('failures from many other addresses do not lock an account', () => {
  const throttle = new SignInThrottle(new ManualClock());
  for (let host = 1; host <= 200; host += 1) {
    for (let failure = 0; failure < 6; failure += 1) {
      fail(throttle, { ...ANN, address: `198.51.100.${String(host)}` });
    }
  }
  expect(fail(throttle, ANN)).toBe(0);
  // Under such an attack each address has one attempt, not five.
  expect(fail(throttle, ANN)).toBe(1);
});

test('throttles one address across accounts, for at most a minute', () => {
  const clock = new ManualClock();
  const throttle = new SignInThrottle(clock);
  const guess = (name: number): number => fail(throttle, { ...ANN, subject: `account ${String(name)}` });
  const waits = Array.from({ length: 40 }, (_, name) => guess(name));
  expect(waits.slice(0, 30)).toEqual(Array(30).fill(0));
  expect(waits.slice(30)).toEqual(Array(10).fill(1));
  for (let name = 100; name < 120; name += 1) {
    clock.advance(60_000);
    expect(guess(name)).toBe(0);
  }
  expect(guess(200)).toBe(60);
});

test('a success resets the failures of that account only', () => {
  const throttle = new SignInThrottle(new ManualClock());
  for (let failure = 0; failure < 4; failure += 1) {
    fail(throttle, ANN);
  }
  throttle.begin(ANN);
  throttle.succeeded(ANN);
  expect(Array.from({ length: 6 }, () => fail(throttle, ANN))).toEqual([0, 0, 0, 0, 0, 1]);
  const other = { ...ANN, subject: 'account bob' };
  for (let failure = 0; failure < 5; failure += 1) {
    fail(throttle, other);
  }
  const eve = { ...ANN, subject: 'account eve' };
  throttle.begin(eve);
  throttle.succeeded(eve);
  expect(fail(throttle, other)).toBe(1);
});

test('ignores cancelled attempts and forgets failures after 30 minutes', () => {
  const clock = new ManualClock();
  const throttle = new SignInThrottle(clock);
  for (let attempt = 0; attempt < 20; attempt += 1) {
    throttle.begin(ANN);
    throttle.cancel(ANN);
  }
  for (let failure = 0; failure < 5; failure += 1) {
    expect(fail(throttle, ANN)).toBe(0);
  }
  expect(fail(throttle, ANN)).toBe(1);
  clock.advance(31 * 60_000);
  expect(fail(throttle, ANN)).toBe(0);
});

test('memory is bounded', () => {
  const throttle = new SignInThrottle(new ManualClock());
  for (let failure = 0; failure < 5; failure += 1) {
    fail(throttle, ANN);
  }
  for (let host = 0; host < 30_000; host += 1) {
    fail(throttle, {
      subject: `account ${String(host)}`,
      address: `10.0.${String(host >> 8)}.${String(host & 255)}`,
    });
  }
  expect(fail(throttle, ANN)).toBe(0);
});
