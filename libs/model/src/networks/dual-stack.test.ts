import { expect, test } from 'vitest';

import { dualStackOf } from './dual-stack.ts';

const pools = (...subnets: string[]) => subnets.map((subnet) => ({ subnet }));

test('a network without an IPv6 subnet has no mapping', () => {
  expect(dualStackOf(pools('10.0.1.0/24'))).toBeUndefined();
});

test.each([
  ['10.0.1.5', 'fd00:1::5', pools('10.0.1.0/24', 'fd00:1::/64')],
  ['10.255.255.254', 'fd00:1::ff:fffe', pools('10.0.0.0/8', 'fd00:1::/104')],
  ['10.0.0.10', 'fd00:1::102', pools('10.0.1.0/24', '10.0.0.8/29', 'fd00:1::/64')],
  [
    '10.0.1.5',
    'fd00:1::7:5',
    [{ subnet: '10.0.1.0/24' }, { subnet: 'fd00:1::/64', range: 'fd00:1::7:0/112' }],
  ],
])('maps %s to %s and back', (ipv4, ipv6, given) => {
  const mapping = dualStackOf(given);
  expect([mapping?.toIpv6(ipv4), mapping?.toIpv4(ipv6)]).toEqual([ipv6, ipv4]);
});

test('an address outside the mapped ranges has no counterpart', () => {
  const mapping = dualStackOf(pools('10.0.1.0/24', 'fd00:1::/64'));
  for (const address of ['10.0.2.0', '10.0.0.255', 'fd00:1::100', '::a00:105', 'x']) {
    expect([mapping?.toIpv6(address), mapping?.toIpv4(address)]).toEqual([undefined, undefined]);
  }
});

test.each([
  [120, ['10.0.1.0/24']],
  [119, ['10.0.1.0/24', '10.0.2.0/29']],
  [119, ['10.0.1.0/24', '10.0.2.0/24']],
])('needs a /%i for %j', (length, subnets) => {
  expect(dualStackOf(pools(...subnets, 'fd00::/64'))?.prefixLengthMax).toBe(length);
});
