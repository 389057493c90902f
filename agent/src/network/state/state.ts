import { defined, type IpFamily } from '@skep/kernel';
import type {
  WireEgress,
  WireEndpoint,
  WireGuardPeer,
  WireNetwork,
  WirePeer,
  WirePortSettings,
  WireService,
} from '@skep/wire';

import type { Link } from '../../engine/api/link.ts';
import { familyOf, type PoolSpec } from '../address/ipam-checks.ts';
import type { AddressPool } from '../address/pools.ts';
import type { IsolationState } from './isolation.ts';

/** The cluster's network state from the managers, without what changes with each task. The lists are unordered. */
export interface ClusterTopology {
  readonly self: SelfNode;
  /** Networks that this host is on or may have to join. Always includes the ingress network. */
  readonly networks: readonly WireNetwork[];
  /** The other hosts; an entry for this host itself is ignored. */
  readonly peers: readonly WirePeer[];
  /** Whether the published ports of services are also open on IPv6. */
  readonly publishIpv6?: boolean | undefined;
  /** The reserved ports. They are stored in their own file. */
  readonly portSettings?: Omit<WirePortSettings, 'publishIpv6'> | undefined;
  /** The nodes that can encrypt, this host included. Absent in the state that is loaded from the cluster file. */
  readonly wireguardPeers?: readonly WireGuardPeer[];
  /** Absent while the cluster has neither a project nor a network policy. */
  readonly isolation?: IsolationState | undefined;
  /** The state was loaded from the cluster file. */
  readonly isCached?: boolean;
  /** IP addresses of the managers. */
  readonly managers?: readonly string[] | undefined;
}

export interface ClusterNetworkState extends ClusterTopology, Pick<ClusterUpdate, 'egress'> {
  readonly services: readonly WireService[];
  /** One per running task and network, those of this host included. */
  readonly endpoints: readonly WireEndpoint[];
}

/** A change of the cluster's network state. */
export interface ClusterUpdate {
  /** The same object as in the previous update, unless it has changed. */
  readonly topology: ClusterTopology;
  /** Whether the services and endpoints that are not listed are removed. */
  readonly isComplete: boolean;
  /** By ID. Undefined removes the object. */
  readonly services: ReadonlyMap<string, WireService | undefined>;
  readonly endpoints: ReadonlyMap<string, WireEndpoint | undefined>;
  /** The limits of the services that have a task on this host, by ID. Absent if they have not changed. */
  readonly egress?: Readonly<Record<string, WireEgress>> | undefined;
  /** Whether this host's proxy serves a name. Absent if it has not changed. */
  readonly isDomain?: (name: string) => boolean;
}

export function completeUpdate({
  services,
  endpoints,
  egress,
  ...topology
}: ClusterNetworkState): ClusterUpdate {
  return {
    topology,
    ...(egress && { egress }),
    isComplete: true,
    services: new Map(services.map((service) => [service.id, service])),
    endpoints: new Map(endpoints.map((endpoint) => [endpoint.id, endpoint])),
  };
}

/** This host's identity in the cluster. */
export interface SelfNode {
  readonly nodeId: string;
  /** The node's host name. It is not persisted. */
  readonly hostname?: string | undefined;
  /** Underlay IPv4 address that VXLAN packets of this host come from. */
  readonly dataPathAddr: string;
  /** UDP port of the VXLAN data path. The default is 4789. */
  readonly dataPathPort: number;
}

/** One existing or planned interface of a local container. */
export interface LocalAttachment {
  readonly containerId: string;
  readonly networkId: string;
  readonly endpointId: string;
  /** Name inside the container: `eth0`. */
  readonly interfaceName: string;
  readonly macAddress: string;
  /** IPv4 address without prefix length. Absent on an IPv6-only network. */
  readonly address?: string;
  readonly prefixLength?: number;
  /** Set when the interface is created. Paths are below /proc/sys/net, with `IFNAME` in place of the interface. */
  readonly sysctls?: readonly (readonly [path: string, value: string])[];
  /** On networks with IPv6 only. */
  readonly ipv6?: { readonly address: string; readonly prefixLength: number };
  /** Additional link-local addresses of the interface. */
  readonly linkLocalAddresses?: readonly string[];
  readonly aliases: readonly string[];
  /** Aliases (`--link`) that only this container uses for others on this network. */
  readonly links?: readonly Link[];
}

/** A port of a local container that is reachable on this host (`docker run -p`, host-mode ports of tasks). */
export interface LocalPublication {
  readonly containerId: string;
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  /** `0.0.0.0` and `::`: every address of the host, of that family. */
  readonly hostAddress: string;
  readonly hostPort: number;
  /** The container's address. If its family differs from that of `hostAddress`, a relay carries the traffic. */
  readonly address: string;
  readonly containerPort: number;
}

/** A local container with its own network namespace. */
export interface LocalContainer {
  readonly containerId: string;
  readonly name: string;
  readonly hostname: string;
  /** Task the container runs, from the label `com.docker.swarm.task.id`. */
  readonly taskId?: string;
  readonly serviceId?: string | undefined;
  /** The limits on its outbound traffic. A standalone container has none. */
  readonly egress?: WireEgress;
  /** A task with a health check that has not been seen serving yet. */
  readonly isStarting?: boolean;
  /** Published names and service endpoints count only while the container's process runs. */
  readonly isRunning: boolean;
  readonly attachments: readonly LocalAttachment[];
  readonly publications: readonly LocalPublication[];
}

/** Ids and creation time of the networks `host` and `none`. */
export interface PredefinedIds {
  readonly hostId: string;
  readonly noneId: string;
  readonly createdAtMs: number;
}

export const MACVLAN_MODES = ['bridge', 'private', 'vepa', 'passthru'] as const;

export interface MacvlanSettings {
  readonly mode: (typeof MACVLAN_MODES)[number];
  /** Without a parent, a bridge that has no host address connects the containers. */
  readonly parent?: string;
  /** In passthru mode: the parent's MAC address, which the container inherits. */
  readonly macAddress?: string;
}

/** A network of this host. The inherited fields are its first IPv4 pool, if it has IPv4. */
export interface LocalNetwork extends Partial<AddressPool> {
  readonly id: string;
  readonly name: string;
  /** Name of the Linux bridge, if it {@link hasBridge}. */
  readonly bridgeName: string;
  /** A small number, unique among the existing local networks. */
  readonly groupIndex: number;
  /** Absent on a network without IPv6. */
  readonly ipv6?: AddressPool;
  readonly isInternal: boolean;
  readonly isMasqueraded: boolean;
  /** Docker's default `bridge` network, which has no DNS names. */
  readonly isDefault: boolean;
  readonly mtu?: number;
  readonly createdAtMs: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, string>>;
  readonly isAttachable: boolean;
  /** The bridge forwards nothing between containers (`enable_icc=false`). */
  readonly isIsolated?: boolean;
  readonly macvlan?: MacvlanSettings;
  /** Pools after the first of each family. Only macvlan networks have them. */
  readonly extraPools?: readonly AddressPool[];
  /** The pools as the user wrote them. Tools such as Ansible compare them as text. */
  readonly requestedPools?: readonly PoolSpec[];
  readonly ipamOptions?: Readonly<Record<string, string>>;
  /** Set on a template for other networks. It reserves no subnet, and containers cannot join it. */
  readonly configOnly?: { readonly isIpv4: boolean; readonly isIpv6: boolean };
  /** Name of the template that this network was created from. */
  readonly configFrom?: string;
}

/** Returns the address pools of a network, optionally of one family. */
export function poolsOf(network: LocalNetwork, family?: IpFamily): AddressPool[] {
  const { subnet, gateway, range, auxiliary, ipv6, extraPools = [] } = network;
  const extra = (poolFamily: IpFamily): AddressPool[] =>
    extraPools.filter((pool) => familyOf(pool) === poolFamily);
  return [
    ...(family === 6 || subnet === undefined || gateway === undefined
      ? []
      : [defined<AddressPool>({ subnet, gateway, range, auxiliary }), ...extra(4)]),
    ...(family === 4 || ipv6 === undefined ? [] : [ipv6, ...extra(6)]),
  ];
}

export function hasBridge({ macvlan, configOnly }: LocalNetwork): boolean {
  return macvlan?.parent === undefined && configOnly === undefined;
}

/** Returns the lowest group index that no network uses. */
export function freeGroupIndex(networks: readonly LocalNetwork[]): number {
  const taken = new Set(networks.map(({ groupIndex }) => groupIndex));
  let index = 0;
  while (taken.has(index)) {
    index += 1;
  }
  return index;
}
