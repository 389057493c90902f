import { isIP } from 'node:net';

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import {
  containsIp,
  formatIp,
  formatPrefix,
  networkOf,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  requireIp,
  requirePrefix,
  type IpAddress,
  type IpFamily,
} from './ip.ts';

const anAddress: fc.Arbitrary<IpAddress> = fc
  .constantFrom<IpFamily>(4, 6)
  .chain((family) =>
    fc.bigInt({ min: 0n, max: (1n << (family === 4 ? 32n : 128n)) - 1n }).map((value) => ({ family, value })),
  );

describe('addresses', () => {
  // RFC 5952, 4.
  test.each([
    ['2001:0db8:0000:0000:0000:0000:0002:0001', '2001:db8::2:1'],
    ['2001:db8:0:1:1:1:1:1', '2001:db8:0:1:1:1:1:1'],
    ['2001:0:0:1:0:0:0:1', '2001:0:0:1::1'],
    ['2001:db8:0:0:1:0:0:1', '2001:db8::1:0:0:1'],
    ['FD00::ABCD', 'fd00::abcd'],
    ['::', '::'],
    ['::1', '::1'],
    ['fe80::', 'fe80::'],
    ['::ffff:10.0.0.1', '::ffff:a00:1'],
    ['10.0.0.1', '10.0.0.1'],
  ])('formats %s as %s', (text, expected) => {
    expect(formatIp(requireIp(text))).toBe(expected);
  });

  test('round-trip through formatIp and parseIp', () => {
    fc.assert(
      fc.property(anAddress, (address) => {
        expect(parseIp(formatIp(address))).toEqual(address);
      }),
    );
  });

  test('are accepted exactly when net.isIP accepts them', () => {
    const piece = fc.constantFrom(
      ':',
      '::',
      '.',
      '0',
      '1',
      '10',
      'ff',
      'FFFF',
      '12345',
      'g',
      '255',
      '256',
      '1.2.3.4',
    );
    const text = fc.array(piece, { maxLength: 18 }).map((pieces) => pieces.join(''));
    fc.assert(
      fc.property(text, (one) => {
        expect(parseIp(one)?.family ?? 0).toBe(isIP(one));
      }),
      {
        numRuns: 5000,
        examples: [['1:2:3:4:5:6:7::'], ['::2:3:4:5:6:7:8'], ['1::2::3'], ['1:2:3:4:5:6:7:8:'], [':::']],
      },
    );
  });

  test.each(['', '1.2.3', '01.2.3.4', ' 1.2.3.4', '1.2.3.4\n', 'a.b.c.d', 'fe80::1%eth0', '::1 '])(
    'reject %j',
    (text) => {
      expect(parseIp(text)).toBeUndefined();
      expect(() => requireIp(text, 'gateway')).toThrow(
        /^gateway: ".*" is not a valid IP address; example: 10\./s,
      );
    },
  );

  test('of the wrong family are rejected', () => {
    expect(() => requireIp('fd00::1', 'address', 4)).toThrow(
      /not a valid IPv4 address; example: 10\.20\.0\.5/,
    );
    expect(() => requirePrefix('10.0.0.0/8', 'subnet', 6)).toThrow(
      /not a valid IPv6 network; example: fd00:1::\/64/,
    );
  });
});

describe('networks', () => {
  test.each(['10.0.0.1', 'fd00::', 'fd00::/129', 'fd00::/x', '10.0.0.0/', '10.0.0.0/33', 'fd00::/64/64'])(
    'reject %j',
    (text) => {
      expect(parsePrefix(text)).toBeUndefined();
      expect(() => requirePrefix(text)).toThrow(/is not a valid IP network/);
    },
  );

  test('clear the host bits and contain only their own addresses', () => {
    expect(formatPrefix(requirePrefix('fd00::1:2:3:4/64'))).toBe('fd00::/64');
    expect(formatPrefix(requirePrefix('10.1.2.3/8'))).toBe('10.0.0.0/8');
    const inside = (network: string, text: string): boolean =>
      containsIp(requirePrefix(network), requireIp(text));
    expect(inside('fd00::/64', 'fd00::ffff:ffff:ffff:ffff')).toBe(true);
    expect(inside('fd00::/64', 'fd00:0:0:1::')).toBe(false);
    expect(inside('fd00::/64', '10.0.0.1')).toBe(false);
    expect(inside('0.0.0.0/0', '255.255.255.255')).toBe(true);
  });

  test('overlap if and only if one contains the first address of the other', () => {
    const prefix = fc
      .tuple(anAddress, fc.integer({ min: 0, max: 32 }))
      .map(([address, length]) => requirePrefix(`${formatIp(address)}/${String(length)}`));
    const containsFirst = (
      a: ReturnType<typeof requirePrefix>,
      b: ReturnType<typeof requirePrefix>,
    ): boolean => containsIp(a, { family: b.family, value: b.first });
    fc.assert(
      fc.property(prefix, prefix, (a, b) => {
        expect(overlapsPrefix(a, b)).toBe(containsFirst(a, b) || containsFirst(b, a));
      }),
    );
  });
});

test.each([
  ['192.0.2.1', '192.0.2.1'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2::/64'],
  ['2001:db8:1:2::9', '2001:db8:1:2::/64'],
  ['2001:0db8::1', '2001:db8::/64'],
  ['::1', '::/64'],
  ['fe80::1%eth0', 'fe80::/64'],
  ['manager-1', 'manager-1'],
])('%s counts as %s', (address, network) => {
  expect(networkOf(address)).toBe(network);
});
