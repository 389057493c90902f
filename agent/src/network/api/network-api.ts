import type { PortConfig } from '@skep/model';
import type { WireDenial } from '@skep/wire';

import type { NetworkProvider } from '../../engine/api/network-provider.ts';
import type { PoolSpec } from '../address/ipam-checks.ts';
import type { ClusterUpdate } from '../state/state.ts';

/**
 * The networks of one host, as used by the worker (cluster state), the engine (`provider`) and the Docker API (`docker
 * network`).
 *
 * Errors are `SwarmError`s: `not_found` for an unknown network, `name_conflict` for a name in use,
 * `failed_precondition` for a network in use. `network` arguments take a name, an ID or an unambiguous ID prefix.
 */
export interface NetworkApi {
  /** The interface for the engine. */
  readonly provider: NetworkProvider;

  /**
   * Changes the cluster state. Resolves once the kernel and DNS reflect it, so an endpoint that has stopped serving
   * gets no new connections. Rejects if the kernel rejected a part. The rest is still applied, and the failed part is
   * retried.
   */
  updateCluster(update: ClusterUpdate): Promise<void>;

  /**
   * Removes overlay networks, the routing mesh and cluster DNS names after the node has left. Local networks remain.
   */
  clearClusterState(): Promise<void>;

  createLocalNetwork(spec: LocalNetworkSpec): Promise<NetworkDetails>;
  /** Fails while containers are attached, and for `bridge`, `host` and `none`. */
  removeLocalNetwork(network: string): Promise<void>;
  /** Removes unused local networks, except the predefined ones, and returns their names. */
  pruneLocalNetworks(filter?: (network: NetworkDetails) => boolean): Promise<string[]>;
  inspectNetwork(network: string): NetworkDetails;
  /** Returns the local networks and this host's overlay networks, sorted by name. `local` omits the latter. */
  listNetworks(scope?: 'local'): NetworkDetails[];
  /** Services on a cluster network that this host takes part in. Absent in a simulation. */
  listServices?(networkId: string): ServiceView[];

  stats(): NetworkStats;

  /** Sets a listener that is called in each reconcile pass. Absent in a simulation. */
  watchPortConflicts?(listener: (conflicts: PortConflicts) => void): void;

  /** Absent in a simulation. */
  readonly encryption?: {
    labels(): Readonly<Record<string, string>>;
    /** `isConnected` returns whether this node has a session with the leader. */
    watch(listener: (status: EncryptionStatus) => void, isConnected: () => boolean): void;
  };

  /** Returns the IPv4 CIDRs that this host is on or has routes to, excluding container networks. */
  hostNetworks(): readonly string[];
  /** The IPv4 addresses of the host's interfaces. */
  hostAddresses?(): readonly string[];
  hostIpv6Addresses?(): readonly string[];

  /** Reads the counters of denied connections. Undefined while the node enforces nothing. Absent in a simulation. */
  denials?(): Promise<Denials | undefined>;

  /** Stops the DNS server and releases all resources. Containers keep their networks. */
  close(): Promise<void>;
  /** Removes all our objects from the kernel, then closes. Used by `leave`, `lab down` and Ctrl-C. */
  removeAll(): Promise<void>;
}

export interface Denials {
  /** By container ID, since the container or this process started. */
  readonly totals: ReadonlyMap<string, number>;
  readonly recent: WireDenial[];
}

/** The state of this node's WireGuard tunnel. */
export interface EncryptionStatus {
  /** The engine labels have changed since the previous status. */
  readonly hasNewLabels: boolean;
  /** The leader distributes another key, so the node description must be sent again. */
  readonly isUnpublished: boolean;
  /** The parameters of the conditions `encryptionFailed` and `encryptionBlocked`. */
  readonly failed: Readonly<Record<string, string>> | undefined;
  readonly blocked: Readonly<Record<string, string>> | undefined;
}

/** `docker network create` for a network of this host. */
export interface LocalNetworkSpec {
  readonly name: string;
  /** `bridge` (the default) or `macvlan`. */
  readonly driver?: string;
  readonly isInternal?: boolean;
  readonly isAttachable?: boolean;
  readonly labels?: Readonly<Record<string, string>>;
  /** Docker's driver options. `bridgeOptionProblem` rejects unsupported ones. */
  readonly options?: Readonly<Record<string, string>>;
  /** Whether containers get an IPv6 address too. */
  readonly isIpv6?: boolean;
  readonly isIpv4?: boolean;
  readonly isConfigOnly?: boolean;
  /** Name of a config-only network that provides pools, options and labels. */
  readonly configFrom?: string;
  /** Stored and returned. They have no effect, as with Docker's default IPAM driver. */
  readonly ipamOptions?: Readonly<Record<string, string>>;
  /**
   * A bridge has at most one pool per family. Omitted pools come from Docker's default pools or the host's ULA block.
   */
  readonly ipam?: readonly PoolSpec[];
  /** 64 hexadecimal digits. Generated if absent. */
  readonly id?: string;
}

/** A network as `docker network inspect` shows it. */
export interface NetworkDetails {
  readonly id: string;
  readonly name: string;
  readonly createdAtMs: number;
  readonly scope: 'local' | 'swarm';
  readonly driver: 'bridge' | 'macvlan' | 'overlay' | 'host' | 'null';
  readonly isInternal: boolean;
  readonly isAttachable: boolean;
  readonly isIngress: boolean;
  readonly isIpv6: boolean;
  /** True when absent. */
  readonly isIpv4?: boolean;
  readonly isConfigOnly?: boolean;
  readonly configFrom?: string;
  readonly ipam: readonly PoolSpec[];
  readonly ipamOptions?: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  /** Containers of this host only. */
  readonly containers: readonly AttachedContainer[];
  /** Other hosts of a cluster network. */
  readonly peers: readonly { readonly name: string; readonly address: string }[];
}

/** A service as `docker network inspect --verbose` shows it. */
export interface ServiceView {
  readonly name: string;
  readonly virtualIp: string | undefined;
  readonly ports: readonly PortConfig[];
  readonly tasks: readonly {
    readonly name: string;
    readonly endpointId: string;
    readonly address: string;
    readonly hostAddress: string;
  }[];
}

export interface AttachedContainer {
  readonly containerId: string;
  readonly name: string;
  readonly endpointId: string;
  readonly macAddress: string;
  /** With prefix length. Empty on an IPv6-only network. */
  readonly ipv4Address: string;
  readonly ipv6Address?: string;
}

export interface NetworkStats {
  /** Number of reconcile passes since the start. */
  readonly reconciles: number;
  /** Current problems, one message each. Empty if the desired state is applied. */
  readonly problems: readonly string[];
}

/** The published ports (`tcp/8080`) that this host does not serve, by cause. */
export interface PortConflicts {
  readonly inUse: ReadonlySet<string>;
  readonly reserved: ReadonlySet<string>;
}
