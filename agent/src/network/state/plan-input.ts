import type { Naming } from './naming.ts';
import type { ServiceDirectory } from './service-directory.ts';
import type { ClusterTopology, LocalContainer, LocalNetwork } from './state.ts';

/** The input from which a host's network plan is computed. */
export interface PlanInput {
  readonly naming: Naming;
  readonly host: HostFacts;
  readonly localNetworks: readonly LocalNetwork[];
  readonly containers: readonly LocalContainer[];
  /** Absent while the host belongs to no cluster. */
  readonly cluster?: ClusterTopology;
  /** Changes in place. */
  readonly directory: ServiceDirectory;
}

/** Facts about this host that the plan depends on. */
export interface HostFacts {
  /** MTU of the device that carries the VXLAN packets. */
  readonly underlayMtu: number;
  /** No interface has the data path address. It still identifies the node inside the tunnels. */
  readonly isBehindNat?: boolean | undefined;
  /** The host's `net.ipv4.conf.all.rp_filter`. The kernel uses the maximum of this and a device's own value. */
  readonly allRpFilter: number;
  /** Whether the kernel supports the eBPF fast path. */
  readonly hasFastPath: boolean;
  /** Whether nft accepts `numgen` in the key of a named map. */
  readonly hasNumberedMaps: boolean;
  /** Absent if the host has no IPv6. Networks are then planned without it. */
  readonly ipv6?: Ipv6Facts;
  /** Each peer's index in the mesh's marks. Stable across restarts, because connections carry them. */
  readonly nodeIndexes: ReadonlyMap<string, number>;
  /** Mesh ports, as `tcp/8080`, that are reserved or that a host process holds. They are skipped. */
  readonly heldPorts: ReadonlySet<string>;
  /** The addresses and subnets of the cloud's metadata service. */
  readonly metadataAddresses?: readonly string[];
  /** Whether the kernel has the bridge family of nftables. */
  readonly hasBridgeFilter?: boolean;
  /** The DNS servers of containers that set none. */
  readonly resolvers?: readonly string[];
  /** Ports of services that a host process holds on IPv6. They are published only on IPv4. */
  readonly heldIpv6Ports?: ReadonlySet<string>;
}

/** Facts that matter once this host forwards IPv6. */
export interface Ipv6Facts {
  /**
   * Devices that learn routes from router advertisements (`accept_ra=1`) and do not forward. With forwarding enabled,
   * they ignore advertisements unless `accept_ra` is 2.
   */
  readonly advertisedDevices: readonly string[];
}
