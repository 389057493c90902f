import { WIREGUARD_OVERHEAD_BYTES, isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WirePeer } from '@skep/wire';

import { hasEncryptedLinks, isEncryptedLink, type ActiveOverlay } from '../state/active-overlays.ts';
import type { PlanInput } from '../state/plan-input.ts';

/** The desired WireGuard device, which carries the VXLAN packets of all encrypted networks and links. */
export interface TunnelPlan {
  /** The data path address of this host. It is also its address inside the tunnel. */
  readonly address: string;
  readonly mtu: number;
  /** The UDP port inside the tunnel on which the nodes coordinate key rotations. */
  readonly rotationPort: number;
  /** Undefined until the assignments are loaded. The device then keeps its peers. */
  readonly peers: readonly TunnelPeer[] | undefined;
}

export interface TunnelPeer {
  readonly hostname: string;
  readonly publicKey: string;
  readonly address: string;
  readonly port: number;
  /** Whether the peer must have its tunnel by now, so that a missing handshake is a fault. */
  readonly isExpected: boolean;
}

/** By node ID. */
interface TunnelNodes {
  readonly peers: ReadonlyMap<string, WirePeer>;
  /** The nodes with a task, and with a serving task, on an encrypted network of this host. */
  readonly hosting: ReadonlyMap<string, unknown>;
  readonly serving: ReadonlyMap<string, unknown>;
}

/**
 * Plans the tunnel, or nothing if this host has no encrypted network or link. Its peers are the nodes that share
 * one with it and have published a key. WireGuard drops packets for any other node.
 */
export function planTunnel(
  { cluster, host }: PlanInput,
  overlays: readonly ActiveOverlay[],
  { peers, hosting, serving }: TunnelNodes,
): TunnelPlan | undefined {
  const networks = overlays.filter(({ network }) => isEncryptedNetwork(network.driverOpts));
  if (cluster === undefined || (networks.length === 0 && !hasEncryptedLinks(cluster))) {
    return undefined;
  }
  const hasIngress = networks.some(({ network }) => network.isIngress);
  const keys = new Map(cluster.wireguardPeers?.map((peer) => [peer.nodeId, peer]));
  const byAddress = new Map<string, TunnelPeer>();
  // A host that was installed again has two nodes with one address. The ready one comes last and wins.
  for (const peer of [...peers.values()].sort((a, b) => Number(a.isReady) - Number(b.isReady))) {
    const key = keys.get(peer.nodeId);
    const isPermanent = hasIngress || isEncryptedLink(cluster, peer);
    if (key !== undefined && (isPermanent || hosting.has(peer.nodeId))) {
      byAddress.set(peer.addr, {
        hostname: peer.hostname,
        publicKey: key.publicKey,
        address: peer.addr,
        port: key.port,
        isExpected: peer.isReady && (isPermanent || serving.has(peer.nodeId)),
      });
    }
  }
  return {
    address: cluster.self.dataPathAddr,
    mtu: host.underlayMtu - WIREGUARD_OVERHEAD_BYTES,
    // Any port but that of VXLAN.
    rotationPort: (cluster.self.dataPathPort % 65_535) + 1,
    peers: cluster.wireguardPeers && [...byAddress.values()],
  };
}

const NAMES_MAX = 4;

/** Lists the first few peers, for a message. */
export function formatPeers(peers: readonly TunnelPeer[]): string {
  const names = peers.map(({ hostname, address, port }) => `${hostname} (${address}:${String(port)})`);
  const rest = names.length - NAMES_MAX;
  return [...names.slice(0, NAMES_MAX), ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ');
}
