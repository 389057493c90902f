import { formatPrefix, requirePrefix } from '@skep/kernel';
import { defaultAddressPools, dockerAddressPools } from '@skep/model/address-pools';
import { rangesOf } from '@skep/model/host-ranges';
import { describe, expect, test } from 'vitest';

import { updateCluster } from '../../admin/cluster/cluster.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { freeSubnet } from './free-subnet.ts';

function choose(hosts: string[], pools = defaultAddressPools(), used: string[] = []): string | undefined {
  const subnet = freeSubnet({
    pools,
    prefixLengths: [24],
    isIngress: true,
    used: used.map((text) => requirePrefix(text)),
    hosts: rangesOf(hosts, 'host'),
  });
  return subnet && formatPrefix(subnet);
}

describe('the choice of a subnet', () => {
  test.each([
    ['a typical VPC', ['10.0.1.0/24'], '10.56.0.0/24'],
    ['the rest of a VPC inside the pool', ['10.56.1.0/24', '10.57.200.5'], '10.58.0.0/24'],
    ['a pool that a host network covers', ['10.48.0.0/12'], '10.24.0.0/24'],
    ['the VPC, but not a summary route', ['10.0.0.0/8', '0.0.0.0/1', '10.56.9.2'], '10.57.0.0/24'],
  ])('avoids %s', (_name, hosts, expected) => {
    expect(choose(hosts)).toBe(expected);
  });

  test("uses the hosts' /16 only if nothing else is free, and never their subnet", () => {
    const pools = ['10.0.0.0/23', '10.9.0.0/24'];
    expect(choose(['10.0.0.0/24'], pools)).toBe('10.9.0.0/24');
    expect(choose(['10.0.0.0/24'], pools, ['10.9.0.0/24'])).toBe('10.0.1.0/24');
    expect(choose(['10.0.0.0/24'], pools, ['10.9.0.0/24', '10.0.1.128/25'])).toBeUndefined();
  });
});

test.each([8, 12, 16, 24, 26])(
  "Docker clients see Docker's pool instead of the defaults for /%i",
  (length) => {
    expect(dockerAddressPools(defaultAddressPools(length))).toEqual(['10.0.0.0/8']);
  },
);

test('Docker clients see explicit pools', () => {
  expect(dockerAddressPools(['10.56.0.0/13'])).toEqual(['10.56.0.0/13']);
});

test.each([
  [[], 'specify 1 to 16'],
  [['10.80.0.0'], 'not an IPv4 subnet'],
  [['fd00::/8'], 'not an IPv4 subnet'],
  [['10.80.0.0/25'], 'smaller than one /24 subnet'],
  [['169.254.0.0/20'], 'reserved range 169.254.0.0/16'],
  [['0.0.0.0/0'], 'reserved range'],
  [['10.80.0.0/13', '10.7.128.0/17'], 'inside the network 10.7.0.0/16 of host host-n1'],
])('an update rejects the pools %j', (addressPools, message) => {
  const store = new TestStore();
  const { description } = store.addNode('n1');
  const engine = { version: '1', labels: { 'skep.host-networks': '10.0.0.0/8,10.7.0.0/16' } };
  store.run((tx) => tx.patch('node', 'n1', { description: { ...description!, engine } }));
  const { spec } = requireCluster(store.view);
  expect(store.errorOf((tx) => updateCluster(tx, { spec, addressPools }))).toContain(message);
});
