/**
 * rtnetlink(7) messages for links, addresses and routes. Container setup sends them directly, because a child process
 * would cost ten times as much.
 */
import { formatIp, formatPrefix, requireIp, type IpAddress, type IpPrefix } from '@skep/kernel';

import { attributesOf, messagesOf } from './netlink-reader.ts';

const RTM_NEWLINK = 16;
const RTM_DELLINK = 17;
const RTM_NEWADDR = 20;
const RTM_NEWROUTE = 24;
const RTM_NEWNEIGH = 28;
const NLMSG_ERROR = 2;
/** In an error: the request is not quoted, and attributes follow. */
const NLM_F_CAPPED_WITH_TLVS = 0x300;
const NLMSGERR_ATTR_MSG = 1;
const NLM_F_REQUEST = 0x1;
const NLM_F_ACK = 0x4;
const NLM_F_REPLACE = 0x100;
const NLM_F_EXCL = 0x200;
const NLM_F_CREATE = 0x400;
const HEADER_BYTES = 16;

const IFLA = {
  address: 1,
  name: 3,
  mtu: 4,
  link: 5,
  master: 10,
  linkInfo: 18,
  afSpec: 26,
  group: 27,
  namespaceFd: 28,
} as const;
const IFLA_INFO = { kind: 1, data: 2, slaveKind: 4, slaveData: 5 } as const;
const VETH_INFO_PEER = 1;
const IFLA_BRPORT_HAIRPIN = 4;
const IFLA_BRPORT_ISOLATED = 33;
const IFLA_VXLAN = { id: 1, local: 4, learning: 7, port: 15 } as const;
const IFLA_MACVLAN_MODE = 1;
const MACVLAN_MODE = { private: 1, vepa: 2, bridge: 4, passthru: 8 } as const;
const IFLA_INET6_ADDR_GEN_MODE = 8;
const ADDR_GEN_MODE_NONE = 1;
const IFF_UP = 1;
const IFA = { address: 1, local: 2, broadcast: 4, flags: 8 } as const;
const IFA_F_NODAD = 0x02;
const IFA_F_NOPREFIXROUTE = 0x200;
const NDA = { destination: 1, macAddress: 2 } as const;
const NUD_PERMANENT = 0x80;
const RTA = { destination: 1, device: 4, gateway: 5, preferredSource: 7 } as const;
const RT_TABLE_MAIN = 254;
const RTPROT_BOOT = 3;
const RT_SCOPE = { universe: 0, link: 253 } as const;
const RTN_UNICAST = 1;
const AF_INET6 = 10;
const AF = { 4: 2, 6: AF_INET6 } as const;

/** One request without its sequence number. */
export interface NetlinkRequest {
  readonly type: number;
  readonly flags: number;
  readonly body: Buffer;
  /** Describes the operation for error messages. */
  readonly what: string;
  /** Whether to omit NLM_F_ACK. */
  readonly isSilent?: boolean;
  /** An error that counts as success. */
  readonly ignoredErrno?: number | undefined;
}

export interface VethEnd {
  readonly name: string;
  readonly mtu: number;
  /** The kernel chooses one when it is absent. */
  readonly macAddress?: string;
}

/** Creates a veth pair: `near` in the socket's namespace, `far` in the one open as `farNamespaceFd`. */
export function addVeth(pair: {
  readonly near: VethEnd & { readonly group: number; readonly masterIndex?: number };
  readonly far: VethEnd;
  readonly farNamespaceFd: number;
}): NetlinkRequest {
  const { near, far, farNamespaceFd } = pair;
  const peer = Buffer.concat([linkHeader(), endAttributes(far), uint32(IFLA.namespaceFd, farNamespaceFd)]);
  const body = Buffer.concat([
    linkHeader(),
    endAttributes(near),
    uint32(IFLA.group, near.group),
    near.masterIndex === undefined ? Buffer.alloc(0) : uint32(IFLA.master, near.masterIndex),
    nested(IFLA.linkInfo, [
      text(IFLA_INFO.kind, 'veth'),
      nested(IFLA_INFO.data, [attribute(VETH_INFO_PEER, peer)]),
    ]),
  ]);
  return { type: RTM_NEWLINK, flags: NLM_F_CREATE | NLM_F_EXCL, body, what: `create interface ${near.name}` };
}

/** Creates a macvlan interface in another namespace. Without `mtu` it inherits that of its parent. */
export function addMacvlan(link: {
  readonly name: string;
  readonly macAddress: string;
  readonly mtu: number | undefined;
  readonly mode: keyof typeof MACVLAN_MODE;
  readonly parentIndex: number;
  readonly namespaceFd: number;
}): NetlinkRequest {
  const body = Buffer.concat([
    linkHeader(),
    text(IFLA.name, link.name),
    uint32(IFLA.link, link.parentIndex),
    uint32(IFLA.namespaceFd, link.namespaceFd),
    ...(link.mode === 'passthru' ? [] : [attribute(IFLA.address, macBytes(link.macAddress))]),
    ...(link.mtu === undefined ? [] : [uint32(IFLA.mtu, link.mtu)]),
    nested(IFLA.linkInfo, [
      text(IFLA_INFO.kind, 'macvlan'),
      nested(IFLA_INFO.data, [uint32(IFLA_MACVLAN_MODE, MACVLAN_MODE[link.mode])]),
    ]),
  ]);
  return { type: RTM_NEWLINK, flags: NLM_F_CREATE | NLM_F_EXCL, body, what: 'create a macvlan interface' };
}

/** Creates a VXLAN device that learns nothing, in the namespace `namespaceFd`. An empty `local` lets the routes choose. */
export function addVxlan(link: {
  readonly name: string;
  readonly vni: number;
  readonly local: string;
  readonly port: number;
  readonly namespaceFd: number;
}): NetlinkRequest {
  const tunnel = [
    uint32(IFLA_VXLAN.id, link.vni),
    ...(link.local === '' ? [] : [ip(IFLA_VXLAN.local, requireIp(link.local))]),
    uint8(IFLA_VXLAN.learning, 0),
    attribute(IFLA_VXLAN.port, portBytes(link.port)),
  ];
  return addLink(link.name, 'vxlan', tunnel, [uint32(IFLA.namespaceFd, link.namespaceFd)]);
}

export function addLink(
  name: string,
  kind: 'bridge' | 'vxlan',
  data: readonly Buffer[] = [],
  attributes: readonly Buffer[] = [],
): NetlinkRequest {
  const info = [text(IFLA_INFO.kind, kind), ...(data.length === 0 ? [] : [nested(IFLA_INFO.data, data)])];
  const body = Buffer.concat([
    linkHeader(),
    text(IFLA.name, name),
    ...attributes,
    nested(IFLA.linkInfo, info),
  ]);
  return { type: RTM_NEWLINK, flags: NLM_F_CREATE | NLM_F_EXCL, body, what: `create interface ${name}` };
}

/** Sets the given properties of an existing link. */
export function changeLink(link: {
  readonly name: string;
  readonly group: number;
  readonly mtu?: number;
  readonly macAddress?: string;
  readonly masterIndex?: number;
}): NetlinkRequest {
  const { name, group, mtu, macAddress, masterIndex } = link;
  const body = Buffer.concat([
    linkHeader(),
    mtu === undefined
      ? text(IFLA.name, name)
      : endAttributes({ name, mtu, ...(macAddress && { macAddress }) }),
    uint32(IFLA.group, group),
    ...(masterIndex === undefined ? [] : [uint32(IFLA.master, masterIndex)]),
  ]);
  return { type: RTM_NEWLINK, flags: 0, body, what: `set up interface ${name}` };
}

export function renameLink(deviceIndex: number, name: string): NetlinkRequest {
  const body = Buffer.concat([linkHeader(), text(IFLA.name, name)]);
  body.writeInt32LE(deviceIndex, 4);
  return { type: RTM_NEWLINK, flags: 0, body, what: `rename an interface to ${name}` };
}

/** Disables the automatic IPv6 link-local address. Send it before the link comes up. */
export function disableAddressGeneration(name: string): NetlinkRequest {
  const mode = uint8(IFLA_INET6_ADDR_GEN_MODE, ADDR_GEN_MODE_NONE);
  const body = Buffer.concat([
    linkHeader(),
    text(IFLA.name, name),
    nested(IFLA.afSpec, [nested(AF_INET6, [mode])]),
  ]);
  return { type: RTM_NEWLINK, flags: 0, body, what: `set up interface ${name}` };
}

/** Enables hairpin mode on a bridge port. Isolated ports exchange no frames. */
export function enableHairpin(name: string, isIsolated = false): NetlinkRequest {
  const body = Buffer.concat([
    linkHeader(),
    text(IFLA.name, name),
    nested(IFLA.linkInfo, [
      text(IFLA_INFO.slaveKind, 'bridge'),
      nested(IFLA_INFO.slaveData, [
        uint8(IFLA_BRPORT_HAIRPIN, 1),
        uint8(IFLA_BRPORT_ISOLATED, Number(isIsolated)),
      ]),
    ]),
  ]);
  return { type: RTM_NEWLINK, flags: 0, body, what: `set up bridge port ${name}` };
}

export function bringLinkUp(name: string): NetlinkRequest {
  const body = Buffer.concat([linkHeader(IFF_UP, IFF_UP), text(IFLA.name, name)]);
  return { type: RTM_NEWLINK, flags: 0, body, what: `bring up interface ${name}` };
}

/** Deletes a link, and the peer of a veth. */
export function removeLink(name: string): NetlinkRequest {
  const body = Buffer.concat([linkHeader(), text(IFLA.name, name)]);
  return { type: RTM_DELLINK, flags: 0, body, what: `remove interface ${name}` };
}

/**
 * Adds an address, with the subnet route except if `isRouted`. Duplicate address detection is skipped,
 * because a single allocator assigns the addresses.
 */
export function addAddress(options: {
  readonly deviceIndex: number;
  readonly address: IpAddress;
  readonly prefixLength: number;
  readonly broadcast?: IpAddress;
  readonly isRouted?: boolean;
}): NetlinkRequest {
  const { deviceIndex, address, prefixLength, broadcast, isRouted = false } = options;
  const header = Buffer.alloc(8);
  header.writeUInt8(AF[address.family], 0);
  header.writeUInt8(prefixLength, 1);
  const flags = address.family === 6 ? IFA_F_NODAD : 0;
  header.writeUInt8(flags, 2);
  header.writeInt32LE(deviceIndex, 4);
  const body = Buffer.concat([
    header,
    ip(IFA.local, address),
    ip(IFA.address, address),
    ...(broadcast === undefined ? [] : [ip(IFA.broadcast, broadcast)]),
    ...(isRouted ? [uint32(IFA.flags, flags | IFA_F_NOPREFIXROUTE)] : []),
  ]);
  return { type: RTM_NEWADDR, flags: NLM_F_CREATE | NLM_F_EXCL, body, what: `give ${formatIp(address)}` };
}

/** Adds a permanent neighbour entry, which needs no ARP. */
export function addNeighbour(options: {
  readonly deviceIndex: number;
  readonly address: IpAddress;
  readonly macAddress: string;
}): NetlinkRequest {
  const header = Buffer.alloc(12);
  header.writeUInt8(AF[options.address.family], 0);
  header.writeInt32LE(options.deviceIndex, 4);
  header.writeUInt16LE(NUD_PERMANENT, 8);
  const body = Buffer.concat([
    header,
    ip(NDA.destination, options.address),
    attribute(NDA.macAddress, macBytes(options.macAddress)),
  ]);
  return {
    type: RTM_NEWNEIGH,
    flags: NLM_F_CREATE | NLM_F_REPLACE,
    body,
    what: 'add the neighbour entry of the gateway',
  };
}

/** Adds a route to the main table. Without a gateway the destination is on-link. */
export function addRoute(options: {
  readonly deviceIndex: number;
  readonly destination: IpPrefix;
  readonly gateway?: IpAddress;
  readonly source?: IpAddress;
}): NetlinkRequest {
  const { deviceIndex, destination, gateway, source } = options;
  const { family, first, prefixLength } = destination;
  const header = Buffer.alloc(12);
  const scope = gateway === undefined ? RT_SCOPE.link : RT_SCOPE.universe;
  header.set([AF[family], prefixLength, 0, 0, RT_TABLE_MAIN, RTPROT_BOOT, scope, RTN_UNICAST]);
  const body = Buffer.concat([
    header,
    ...(prefixLength === 0 ? [] : [ip(RTA.destination, { family, value: first })]),
    ...(gateway === undefined ? [] : [ip(RTA.gateway, gateway)]),
    ...(source === undefined ? [] : [ip(RTA.preferredSource, source)]),
    uint32(RTA.device, deviceIndex),
  ]);
  const what = `set the route to ${formatPrefix(destination)}`;
  return { type: RTM_NEWROUTE, flags: NLM_F_CREATE | NLM_F_REPLACE, body, what };
}

/** Encodes a batch. Request n has the sequence number `firstSequence` + n, and is acknowledged unless it is silent. */
export function encodeBatch(requests: readonly NetlinkRequest[], firstSequence: number): Buffer {
  return Buffer.concat(
    requests.map(({ type, flags, body, isSilent = false }, index) => {
      const header = Buffer.alloc(HEADER_BYTES);
      header.writeUInt32LE(HEADER_BYTES + body.length, 0);
      header.writeUInt16LE(type, 4);
      header.writeUInt16LE(flags | NLM_F_REQUEST | (isSilent ? 0 : NLM_F_ACK), 6);
      header.writeUInt32LE(firstSequence + index, 8);
      return Buffer.concat([header, body]);
    }),
  );
}

/** The acknowledgement of one request. `errno` is 0 on success. */
export interface NetlinkAck {
  readonly sequence: number;
  readonly errno: number;
  /** The kernel's explanation, if the socket has requested one. */
  readonly message?: string;
}

/** Decodes the acknowledgements in a datagram and skips other messages. */
export function decodeAcks(datagram: Buffer): NetlinkAck[] {
  return messagesOf(datagram).flatMap(({ type, flags, sequence, body }) => {
    if (type !== NLMSG_ERROR || body.length < 4) {
      return [];
    }
    const hasDetails = (flags & NLM_F_CAPPED_WITH_TLVS) === NLM_F_CAPPED_WITH_TLVS;
    const details = hasDetails ? attributesOf(body.subarray(4 + HEADER_BYTES)) : undefined;
    const message = details?.get(NLMSGERR_ATTR_MSG)?.value.subarray(0, -1).toString();
    return [{ sequence, errno: Math.abs(body.readInt32LE(0)), ...(message && { message }) }];
  });
}

function linkHeader(flags = 0, change = 0): Buffer {
  const header = Buffer.alloc(16);
  header.writeUInt32LE(flags, 8);
  header.writeUInt32LE(change, 12);
  return header;
}

function endAttributes({ name, mtu, macAddress }: VethEnd): Buffer {
  return Buffer.concat([
    text(IFLA.name, name),
    uint32(IFLA.mtu, mtu),
    ...(macAddress === undefined ? [] : [attribute(IFLA.address, macBytes(macAddress))]),
  ]);
}

export function attribute(type: number, value: Buffer): Buffer {
  // Unlike `Buffer.alloc`, this takes the memory from a pool.
  const bytes = Buffer.allocUnsafe(aligned(4 + value.length)).fill(0);
  bytes.writeUInt16LE(4 + value.length, 0);
  bytes.writeUInt16LE(type, 2);
  value.copy(bytes, 4);
  return bytes;
}

export function nested(type: number, attributes: readonly Buffer[]): Buffer {
  return attribute(type, Buffer.concat(attributes));
}

export function text(type: number, value: string): Buffer {
  return attribute(type, Buffer.from(`${value}\0`));
}

export function uint8(type: number, value: number): Buffer {
  return attribute(type, Buffer.of(value));
}

export function uint32(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return attribute(type, bytes);
}

export function ip(type: number, address: IpAddress): Buffer {
  return attribute(type, ipBytes(address));
}

export function ipBytes({ family, value }: IpAddress): Buffer {
  return Buffer.from(value.toString(16).padStart(family === 4 ? 8 : 32, '0'), 'hex');
}

export function portBytes(port: number): Buffer {
  return Buffer.of(port >> 8, port & 0xff);
}

export function macBytes(address: string): Buffer {
  return Buffer.from(address.replaceAll(':', ''), 'hex');
}

function aligned(length: number): number {
  return (length + 3) & ~3;
}
