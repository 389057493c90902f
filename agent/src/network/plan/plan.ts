import { IPV6_MTU_MIN } from '@skep/model/dual-stack';
import { WIREGUARD_OVERHEAD_BYTES, isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WireNetwork } from '@skep/wire';

import type { FlowTarget } from '../conntrack/stale-flows.ts';
import type { UdpPorts } from '../conntrack/udp-ports.ts';
import type { TunnelPlan } from '../encryption/tunnel-plan.ts';
import type { KernelObject } from '../kernel/kernel-object.ts';
import type { NftLedger } from '../nft/nft-ledger.ts';
import type { DualPort } from '../state/dual-ports.ts';
import type { Ledger } from '../state/ledger.ts';
import type { HostFacts } from '../state/plan-input.ts';

/** Bytes VXLAN over IPv4 adds: outer IPv4 20, UDP 8, VXLAN 8, inner Ethernet 14 (RFC 7348). */
export const VXLAN_OVERHEAD_BYTES = 50;

/** The desired kernel state, and the parts of the input that could not be planned. Each ledger has one reader. */
export interface NetworkPlan {
  readonly kernel: Ledger<KernelObject>;
  readonly nft: NftLedger;
  /** The IPv6 table. Undefined if no network has IPv6. */
  readonly nft6: NftLedger | undefined;
  /** Undefined while the cluster has neither a project nor a network policy. */
  readonly policy: NftLedger | undefined;
  /** Undefined while no container on a bridge is isolated or has egress limits. */
  readonly bridgeFilter: NftLedger | undefined;
  /** See `ClusterTopology.isCached`. */
  readonly isCached: boolean | undefined;
  /** By task address. */
  readonly flows: Ledger<FlowTarget>;
  readonly udpPorts: UdpPorts;
  readonly dualPorts: readonly DualPort[];
  /** Undefined if this host has neither an encrypted network nor an encrypted link. */
  readonly tunnel: TunnelPlan | undefined;
  /** The names of the local networks' devices. */
  readonly bridges: readonly string[];
  /** The UDP port on which other nodes send VXLAN packets. Undefined if none does. */
  readonly vxlanPort: number | undefined;
  /** One message for each omitted part of the input. */
  readonly problems: readonly string[];
}

/** Returns why this host cannot carry the IPv6 traffic of a dual-stack overlay network, if so. */
export function overlayIpv6Problem(
  network: WireNetwork,
  host: Pick<HostFacts, 'ipv6' | 'underlayMtu'>,
): string | undefined {
  if (network.ipv6 === undefined) {
    return undefined;
  }
  if (host.ipv6 === undefined) {
    return `network ${network.name} has IPv6, which is disabled on this host; enable it, or use a network without IPv6`;
  }
  const mtu = overlayMtu(network, host.underlayMtu);
  return mtu >= IPV6_MTU_MIN
    ? undefined
    : `network ${network.name} has an MTU of ${mtu} on this host, and IPv6 requires ${IPV6_MTU_MIN}; raise the MTU of the host's interface, or use a network without IPv6`;
}

/** MTU of an overlay network's devices, from its driver option or the underlay. */
export function overlayMtu(network: WireNetwork, underlayMtu: number): number {
  const requested = Number(network.driverOpts?.['com.docker.network.driver.mtu'] ?? Number.NaN);
  return Number.isInteger(requested) && requested >= 576 && requested <= 65_535
    ? requested
    : underlayMtu -
        VXLAN_OVERHEAD_BYTES -
        (isEncryptedNetwork(network.driverOpts) ? WIREGUARD_OVERHEAD_BYTES : 0);
}

/** MTU of a plain network's device for encrypted links. Its containers keep theirs, so that they need no restart. */
export function tunnelMtu(network: WireNetwork, underlayMtu: number): number {
  const available = underlayMtu - VXLAN_OVERHEAD_BYTES - WIREGUARD_OVERHEAD_BYTES;
  // Below its minimum, the kernel removes IPv6 from a device. The outer packets are fragmented instead.
  return Math.min(overlayMtu(network, underlayMtu), Math.max(available, network.ipv6 ? IPV6_MTU_MIN : 0));
}
