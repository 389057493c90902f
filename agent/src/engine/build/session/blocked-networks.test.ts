import { expect, test } from 'vitest';

import { blockedNetworksOf, isInNetworks } from './blocked-networks.ts';

const networks = blockedNetworksOf(['198.51.100.7', '203.0.113.0/25', '2001:db8:1::/64']);

test.each([
  ['198.51.100.7', true],
  ['::ffff:198.51.100.7', true],
  ['198.51.100.8', false],
  ['203.0.113.127', true],
  ['203.0.113.128', false],
  ['2001:db8:1::9', true],
  ['2001:db8:2::9', false],
  ['127.0.0.53', true],
  ['0.0.0.0', true],
  ['::', true],
  ['::1', true],
  ['fe80::1', true],
])('%s is blocked: %s', (address, expected) => {
  expect(isInNetworks(networks, address)).toBe(expected);
});
