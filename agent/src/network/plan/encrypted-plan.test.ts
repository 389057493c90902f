import { expect, test } from 'vitest';

import { toKernelState } from '../kernel/kernel-object.ts';
import { reconcile } from '../kernel/reconcile.ts';
import type { ClusterNetworkState } from '../state/state.ts';
import { planNetworks } from '../testing/plan-networks.ts';
import { SAMPLE_CLUSTER, SAMPLE_INPUT } from '../testing/sample-cluster.ts';

const keysOf = (...nodeIds: string[]) =>
  nodeIds.map((nodeId) => ({ nodeId, publicKey: `key-${nodeId}`, port: 7947 }));

function planWith(
  encrypted: string,
  changes: Partial<ClusterNetworkState> = {},
): ReturnType<typeof planNetworks> {
  const networks = SAMPLE_CLUSTER.networks.map((network) =>
    network.id === encrypted ? { ...network, driverOpts: { encrypted: '' } } : network,
  );
  const cluster = { ...SAMPLE_CLUSTER, networks, wireguardPeers: keysOf('n1', 'n2', 'n3'), ...changes };
  return planNetworks({ ...SAMPLE_INPUT, cluster });
}

test.each<[string, string, Partial<ClusterNetworkState>, string[] | undefined]>([
  ['the nodes on the network', 'front', {}, ['key-n2', 'key-n3']],
  ['no node without a key', 'front', { wireguardPeers: keysOf('n1', 'n3') }, ['key-n3']],
  ['no node that shares only plain networks', 'inner', {}, []],
  ['all nodes if ingress is encrypted', 'ingress', { endpoints: [] }, ['key-n2', 'key-n3']],
  [
    'the ready one of two nodes at one address',
    'ingress',
    {
      peers: [
        { nodeId: 'n2', hostname: 'new', addr: '10.88.0.2', isReady: true },
        { nodeId: 'n3', hostname: 'old', addr: '10.88.0.2', isReady: false },
      ],
    },
    ['key-n2'],
  ],
  ['no tunnel without a container on the network', 'unused', {}, undefined],
])('the tunnel has %s', (_, network, changes, keys) => {
  expect(planWith(network, changes).tunnel?.peers?.map(({ publicKey }) => publicKey)).toEqual(keys);
});

test('replaces a plain VXLAN device that has the VNI of an encrypted network', () => {
  const plain = toKernelState(planWith('none').kernel.values());
  const links = reconcile(planWith('front').kernel, plain).additions.filter(
    ({ object }) => object.kind === 'link',
  );
  expect(links).toMatchObject([
    { type: 'remove', object: { name: 'skx1001', mtu: 1450 } },
    { type: 'add', object: { name: 'skx1001', mtu: 1390, underlayNetns: SAMPLE_INPUT.naming.tunnelNetns } },
  ]);
});
