import { expect, test } from 'vitest';

import { OwnAddress } from './own-address.ts';

test('replaces a lost address with the local address of a peer connection', () => {
  const own = new OwnAddress('10.0.0.5:2377');
  expect(own.look(['127.0.0.1', '10.0.0.5'], '10.0.0.5')).toBeUndefined();
  expect(own.look(['127.0.0.1'], undefined)).toBeUndefined();
  expect(own.look(['127.0.0.1', '10.0.0.77'], '10.0.0.5')).toBeUndefined();
  expect(own.look(['127.0.0.1', '10.0.0.77'], '10.0.0.77')).toBe('10.0.0.77:2377');
  own.set('10.0.0.77:2377');
  expect(own.look(['127.0.0.1', '10.0.0.77'], '10.0.0.77')).toBeUndefined();
});

test.each(['203.0.113.9:2377', 'manager.example.org:2377'])(
  'ignores %s, which was never a local address',
  (addr) => {
    const own = new OwnAddress(addr);
    expect(own.look(['10.0.0.5'], '10.0.0.5')).toBeUndefined();
    expect(own.look(['10.0.0.6'], '10.0.0.6')).toBeUndefined();
  },
);

test('formats an IPv6 address with brackets', () => {
  const own = new OwnAddress('[fd00::1]:2377');
  own.look(['fd00::1'], undefined);
  expect(own.look(['fd00::2'], 'fd00::2')).toBe('[fd00::2]:2377');
});
