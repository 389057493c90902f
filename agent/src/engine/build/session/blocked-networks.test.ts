import { expect, test } from 'vitest';

import { blockedNetworksOf, downloadCheckOf, isInNetworks } from './blocked-networks.ts';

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

test("an administrator's build downloads from its host, but not from a metadata service", () => {
  const check = downloadCheckOf({ request: {}, context: { networks: undefined } });
  for (const address of ['169.254.169.254', '::ffff:169.254.169.254', 'fd20:ce::254', '168.63.129.16']) {
    expect(() => check('name', address)).toThrow('metadata service');
  }
  expect(() => check('name', '127.0.0.1')).not.toThrow();
});
