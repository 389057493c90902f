import { METADATA_ADDRESSES } from '@skep/model/cloud-metadata';
import type { WireEgress } from '@skep/wire';
import { expect, test } from 'vitest';

import { mayResolveOutside } from '../container/container-resolvers.ts';
import { egressChains } from '../nft/egress-rules.ts';
import type { LocalContainer } from '../state/state.ts';
import { planNetworks } from '../testing/plan-networks.ts';
import { SAMPLE_CLUSTER, SAMPLE_INPUT } from '../testing/sample-cluster.ts';

const ADDRESSES: Readonly<Record<string, string>> = {
  ingress: '10.0.0.9',
  front: '10.0.1.9',
  inner: '10.0.3.9',
};
const LIMITED = { allowsMetadata: false };

function task(networks: readonly string[], egress?: WireEgress): LocalContainer {
  const attachments = networks.map((networkId) => ({
    containerId: 'c',
    networkId,
    endpointId: networkId,
    interfaceName: 'eth0',
    macAddress: '02:42:00:00:00:09',
    address: ADDRESSES[networkId] ?? '',
    aliases: [],
  }));
  const names = { containerId: 'c', name: 'c', hostname: 'c', serviceId: 'web0' };
  return { ...names, isRunning: true, attachments, publications: [], ...(egress && { egress }) };
}

function limitsOf(container: LocalContainer): string[][] {
  const { sets } = planNetworks({ ...SAMPLE_INPUT, containers: [container] }).nft;
  return ['no_metadata', 'inbound_only'].map((name) => [...(sets.get(name)?.elements.keys() ?? [])].sort());
}

test.each([
  [4, ['169.254.169.254', '168.63.129.16', '100.100.100.200']],
  [6, ['fd00:ec2::254', 'fd20:ce::254']],
] as const)('IPv%i denies the metadata services of clouds, but not their DNS', (family, addresses) => {
  const rules = egressChains(family, METADATA_ADDRESSES)['no_metadata']?.rules ?? [];
  const denied = /daddr \{ (.*) \} goto deny_egress$/.exec(rules.at(-1) ?? '')?.[1]?.split(', ');
  expect(denied).toEqual(expect.arrayContaining([...addresses]));
  expect(denied?.every((address) => address.includes(':') === (family === 6))).toBe(true);
  expect(rules.slice(0, -1)).toContain('meta l4proto { tcp, udp } th dport 53 return');
});

test.each([
  [['ingress', 'inner'], undefined, [[], []]],
  [['ingress', 'inner'], LIMITED, [['10.0.0.9', '10.0.3.9'], ['10.0.0.9']]],
  [['ingress', 'inner'], { allowsMetadata: true }, [[], ['10.0.0.9']]],
  [['ingress', 'inner', 'front'], { allowsMetadata: true }, [[], []]],
  [['ingress'], LIMITED, [['10.0.0.9'], []]],
])('a task on %j with the limits %j', (networks, egress, expected) => {
  expect(limitsOf(task(networks, egress))).toEqual(expected);
});

test('a task with allow-to: none resolves only the domains of the cluster', () => {
  const policies = [{ serviceId: 'web0', allowTo: [] }];
  const isolation = {
    projects: [],
    olderNodes: [],
    nodeAddresses: {},
    proxyPorts: [],
    policies,
    hostPorts: [],
  };
  const mayResolve = (egress: WireEgress | undefined, isDomain: boolean): boolean =>
    mayResolveOutside(task(['front'], egress), { ...SAMPLE_CLUSTER, isolation }, () => isDomain);
  expect([mayResolve(LIMITED, false), mayResolve(LIMITED, true), mayResolve(undefined, false)]).toEqual([
    false,
    true,
    true,
  ]);
});
