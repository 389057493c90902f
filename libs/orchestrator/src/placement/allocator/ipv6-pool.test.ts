import { HOST_NETWORKS_LABEL, type IpamConfig, type Network, type NetworkSpec } from '@skep/model';
import { IPV6_DISABLED_LABEL } from '@skep/model/dual-stack';
import { beforeEach, expect, test } from 'vitest';

import { createNetwork } from '../../features/networks/network.ts';
import { createService } from '../../features/services/service.ts';
import { fitsOf } from '../../storage/placing/fit.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { allocateNetwork } from './allocate.ts';
import { AddressAllocator } from './ipam.ts';

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
});

const IPV4 = { subnet: '10.9.0.0/24' };
const withPools = (...configs: IpamConfig[]): Partial<NetworkSpec> => ({ ipam: { configs } });

function create(name: string, more: Partial<NetworkSpec> = {}): Network {
  const { id } = store.run((tx) => createNetwork(tx, { name, ipv6: true, ...more }, store));
  store.run((tx) => allocateNetwork(tx, tx.get('network', id)!));
  return store.view.get('network', id)!;
}

function addNode(id: string, labels: Record<string, string>): void {
  const { description } = store.addNode(id);
  store.run((tx) =>
    tx.patch('node', id, { description: { ...description!, engine: { version: '1', labels } } }),
  );
}

test('each network gets the next /64 of one unique local block', () => {
  const [first, second] = [create('a'), create('b')].map(({ ipam }) => ipam?.[1]);
  expect(first?.subnet).toMatch(/^fd[0-9a-f:]+:1::\/64$/);
  expect(first?.gateway).toBe(first?.subnet.replace('/64', '1'));
  expect(second?.subnet).toBe(first?.subnet.replace(':1::', ':2::'));
});

test('an explicit IPv6 subnet goes with an automatic IPv4 subnet', () => {
  expect(create('a', withPools({ subnet: 'FD00:0001::/120', gateway: 'fd00:1::0001' })).ipam).toEqual([
    { subnet: '10.0.1.0/24', gateway: '10.0.1.1' },
    { subnet: 'fd00:1::/120', gateway: 'fd00:1::1' },
  ]);
});

test('a full IPv4 subnet does not overflow into the IPv6 subnet', () => {
  const network = create('a', withPools({ subnet: 'fd00:1::/64' }, { ...IPV4, range: '10.9.0.1/32' }));
  expect(new AddressAllocator().choose(store.view, network).ok).toBe(false);
});

test.each<[string, Partial<NetworkSpec>]>([
  [
    'fd00:1::/121 has fewer addresses than 10.9.0.0/24; use /120 or larger',
    withPools(IPV4, { subnet: 'fd00:1::/121' }),
  ],
  ['fd00:1::/124 has fewer addresses', withPools({ subnet: 'fd00:1::/64', range: 'fd00:1::/124' })],
  ['does not contain range fd00:1::/48', withPools({ subnet: 'fd00:1::/64', range: 'fd00:1::/48' })],
  [
    'gets 10.9.0.254; use the gateway fd00:1::1',
    withPools(IPV4, { subnet: 'fd00:1::/64', gateway: 'fd00:1::fe' }),
  ],
  [
    'reserve that IPv4 address instead',
    withPools({ subnet: 'fd00:1::/64', auxAddresses: { a: 'fd00:1::9' } }),
  ],
  ['only one IPv6 subnet', withPools({ subnet: 'fd00:1::/64' }, { subnet: 'fd00:2::/64' })],
  ['not a global or unique local prefix', withPools({ subnet: 'fe80::/64' })],
  ['not a global or unique local prefix', withPools({ subnet: '::/0' })],
  ['overlaps the network 2001:db8::/64 of host', withPools({ subnet: '2001:db8::/112' })],
  ['Pool overlaps', withPools({ subnet: 'fd00:7::/48' })],
  ['1279 is too small for IPv6', { driverOpts: { 'com.docker.network.driver.mtu': '1279' } }],
  ['the ingress network cannot have IPv6', { ingress: true }],
])('rejects a network: %s', (message, more) => {
  addNode('n1', { [HOST_NETWORKS_LABEL]: '2001:db8::/64' });
  create('other', withPools({ subnet: 'fd00:7::/64' }));
  expect(store.errorOf((tx) => createNetwork(tx, { name: 'n', ipv6: true, ...more }, store))).toContain(
    message,
  );
});

test('only nodes with IPv6 fit a task that needs it', () => {
  addNode('n1', {});
  addNode('n2', { [IPV6_DISABLED_LABEL]: 'true' });
  create('dual');
  create('plain', { ipv6: false });
  const reasons = (name: string, more: Parameters<typeof aSpec>[1]): string[] => {
    const service = store.run((tx) => createService(tx, aSpec(name, more), store));
    const fits = fitsOf(store.view, service, { spec: service.spec.task, slot: 1 });
    return fits.map(({ lacks }) => lacks.map(({ code }) => code).join());
  };
  const on = (target: string) => ({ task: { container: { image: 'app' }, networks: [{ target }] } });
  const port = { protocol: 'tcp', targetPort: 80, publishMode: 'host', hostIp: '::1' } as const;
  expect(reasons('a', on('plain'))).toEqual(['', '']);
  expect(reasons('b', on('dual'))).toEqual(['', 'sched.ipv6']);
  expect(reasons('c', { endpoint: { ports: [port] } })).toEqual(['', 'sched.ipv6']);
});
