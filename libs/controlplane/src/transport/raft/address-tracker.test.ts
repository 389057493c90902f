import { expect, test } from 'vitest';

import { AddressTracker } from './address-tracker.ts';

test('replaces a lost address with the local address of a peer connection', () => {
  const tracker = new AddressTracker('10.0.0.5:2377');
  expect(tracker.detectChange(['127.0.0.1', '10.0.0.5'], '10.0.0.5')).toBeUndefined();
  expect(tracker.detectChange(['127.0.0.1'], undefined)).toBeUndefined();
  expect(tracker.detectChange(['127.0.0.1', '10.0.0.77'], '10.0.0.5')).toBeUndefined();
  expect(tracker.detectChange(['127.0.0.1', '10.0.0.77'], '10.0.0.77')).toBe('10.0.0.77:2377');
  tracker.set('10.0.0.77:2377');
  expect(tracker.detectChange(['127.0.0.1', '10.0.0.77'], '10.0.0.77')).toBeUndefined();
});

test.each(['203.0.113.9:2377', 'manager.example.org:2377'])(
  'ignores %s, which was never a local address',
  (addr) => {
    const tracker = new AddressTracker(addr);
    expect(tracker.detectChange(['10.0.0.5'], '10.0.0.5')).toBeUndefined();
    expect(tracker.detectChange(['10.0.0.6'], '10.0.0.6')).toBeUndefined();
  },
);

test('formats an IPv6 address with brackets', () => {
  const tracker = new AddressTracker('[fd00::1]:2377');
  tracker.detectChange(['fd00::1'], undefined);
  expect(tracker.detectChange(['fd00::2'], 'fd00::2')).toBe('[fd00::2]:2377');
});
