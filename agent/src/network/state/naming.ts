import { formatIp, parseIp, requireIp, sha256Hex } from '@skep/kernel';

/** The names and numbers of our kernel objects. Different values own disjoint sets of objects. */
export interface Naming {
  readonly devicePrefix: string;
  /** Name of the nft table (family ip). */
  readonly nftTable: string;
  /**
   * The routing table for container addresses. The mesh's return tables follow it, at this number plus the node index.
   * `ip rule` priorities equal the table numbers.
   */
  readonly routeTable: number;
  /** The top 7 bits of all our device groups, as a multiple of 2^25. */
  readonly groupBase: number;
  /** The file of the network namespace that holds the WireGuard device. */
  readonly tunnelNetns: string;
}

/** The names of a host that runs one agent. */
export const DEFAULT_NAMING: Naming = {
  devicePrefix: 'sk',
  nftTable: 'skep',
  routeTable: 5300,
  groupBase: 0x52000000,
  tunnelNetns: '/run/skep/network/tunnel/wireguard',
};

/** The bits that all our device groups share with the base. */
export const GROUP_MASK = 0xfe000000;

/** The bits that the groups of all local bridges share. */
export const BRIDGE_GROUP_MASK = 0xff000000;

/**
 * The bits of packet and connection marks that identify a mesh connection's entry host. On other networks than `ingress`,
 * they are all set for a connection to a VIP that may take the fast path. Other bits are untouched.
 */
export const MARK_MASK = 0xfff00000;
const MARK_SHIFT_FACTOR = 0x100000;

/**
 * The link-local address of every bridge with IPv6, as in Docker. Each bridge is a separate link, so they can share it.
 */
export const BRIDGE_LINK_LOCAL = 'fe80::1/64';

/** The sysctl for IPv6 forwarding, relative to /proc/sys/net. */
export const IPV6_FORWARDING = 'ipv6/conf/all/forwarding';

/**
 * The packet priority that marks a flow as eligible for the fast path, in nft syntax and as a number. Its low four bits
 * are those of a normal packet, in case a qdisc sees it.
 */
export const FAST_PATH_PRIORITY = { nft: '5300:10', number: 0x53000010 } as const;

/** The maximum number of hosts in the routing mesh, limited by the mark. */
export const NODE_INDEX_MAX = 0xfff;

/** The MAC address of the host end of every routed veth pair. These are point-to-point links, so they can share it. */
export const VETH_HOST_MAC = '02:53:00:00:00:01';

/**
 * The gateway's MAC address for the tasks on an encrypted ingress network. It is a multicast address, and the kernel
 * forwards such frames only if a rule of our nft table changes their packet type. Without that table, nothing would
 * route a mesh reply into the tunnel, and it would leave by the default route in plain text.
 */
export const GUARDED_GATEWAY_MAC = '03:53:00:00:00:01';

/** VXLAN device of an overlay network. */
export function vxlanName(naming: Naming, vni: number): string {
  return `${naming.devicePrefix}x${vni.toString(16)}`;
}

/** Starts the names of the devices of {@link tunnelVxlanName}. */
export function tunnelVxlanPrefix({ devicePrefix }: Pick<Naming, 'devicePrefix'>): string {
  return `${devicePrefix}xw`;
}

/** The second VXLAN device of a plain network. It leads through WireGuard, to the peers with an encrypted link. */
export function tunnelVxlanName(naming: Naming, vni: number): string {
  return `${tunnelVxlanPrefix(naming)}${vni.toString(16)}`;
}

/** The host end of a container's veth pair on an overlay network. */
export function routedVethName(naming: Naming, endpointId: string): string {
  return `${naming.devicePrefix}v${endpointDigits(endpointId)}`;
}

/** The host end of a container's veth pair on a bridge. */
export function bridgedVethName(naming: Naming, endpointId: string): string {
  return `${naming.devicePrefix}p${endpointDigits(endpointId)}`;
}

export function bridgeName(naming: Naming, networkId: string): string {
  return `${naming.devicePrefix}b${networkId.slice(0, 12)}`;
}

/** Bridge of Docker's default network. */
export function defaultBridgeName(naming: Naming): string {
  return `${naming.devicePrefix}b0`;
}

/** Derives the endpoint ID of a container on a network. It is deterministic, so it survives restarts. */
export function endpointIdOf(containerId: string, networkId: string): string {
  return sha256Hex(new TextEncoder().encode(`${containerId}/${networkId}`));
}

/** Device group of all devices of an overlay network. */
export function overlayGroup(naming: Naming, vni: number): number {
  return naming.groupBase + vni;
}

/** Device group of a local network's bridge. */
export function bridgeGroup(naming: Naming, groupIndex: number): number {
  return naming.groupBase + 0x1000000 + groupIndex;
}

/** Device group that marks the VLAN sub-interfaces this daemon created. No packet filter rule matches it. */
export function vlanGroup(naming: Naming): number {
  return naming.groupBase - 1;
}

/** Derives the MAC address of a host's VXLAN devices from its underlay address, so every host can compute it. */
export function nodeMac(dataPathAddr: string): string {
  return `02:53:${addressHex(dataPathAddr)}`;
}

/** Derives the link-local address that represents a host as the next hop of IPv6 routes. No device has this address. */
export function nodeLinkLocal(dataPathAddr: string): string {
  return formatIp({ family: 6, value: (0xfe80n << 112n) + requireIp(dataPathAddr).value });
}

/** Derives a container's MAC address from its IP address, as Docker does, so a reused address stays reachable. */
export function containerMac(address: string): string {
  return parseIp(address)?.family === 4
    ? `02:42:${addressHex(address)}`
    : `06${sha256Hex(new TextEncoder().encode(address)).slice(0, 10).replaceAll(/../g, ':$&')}`;
}

/** Returns the connection mark for the entry host with this index (1 to {@link NODE_INDEX_MAX}). */
export function nodeMark(nodeIndex: number): number {
  return nodeIndex * MARK_SHIFT_FACTOR;
}

function addressHex(address: string): string {
  return address
    .split('.')
    .map((part) => Number(part).toString(16).padStart(2, '0'))
    .join(':');
}

function endpointDigits(endpointId: string): string {
  return endpointId.slice(0, 12);
}
