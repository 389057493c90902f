import { isVersionAtLeast } from '@skep/io/program-version';

import type { FastPathAttachment } from '../kernel/kernel-object.ts';
import { FAST_PATH_PRIORITY } from '../state/naming.ts';
import {
  add,
  and,
  assemble,
  call,
  exit,
  jump,
  jumpIf,
  load,
  loadArray,
  loadMap,
  or32,
  set,
  store,
  subtract,
} from './bpf-assembler.ts';
import type { Line } from './bpf-assembler.ts';
/**
 * The two programs of the eBPF fast path (decision 16). `learn` runs on egress and records the flow of each forwarded
 * packet that our rules have marked. `use` runs on ingress and redirects packets of recently learned flows, bypassing
 * routing, netfilter and conntrack. All other packets take the slow path.
 *
 * `learn` sees a packet after NAT. `use` therefore notes how each packet arrived that it leaves to the slow path, which
 * runs on the same CPU. The difference between the two is the translation of a VIP.
 */
import type { BpfMap } from './bpf.ts';

/**
 * Lifetime of a learned flow. Then a packet takes the slow path, so rules, conntrack timeouts and routes still apply.
 */
const FLOW_TTL_NS = 2_000_000_000;

/**
 * A connection through a VIP is learned from a larger packet, which is several merged segments. Others gain little, and
 * are better left in full view of conntrack, on which their translation depends.
 */
const BULK_BYTES = 10_000;

/** Helper numbers from linux/bpf.h. */
const HELPER = {
  findInMap: 1,
  putIntoMap: 2,
  deleteFromMap: 3,
  now: 5,
  nowByTick: 160,
  writePacket: 9,
  updateIpChecksum: 10,
  updateTcpChecksum: 11,
  redirect: 23,
  readPacket: 26,
  checksumDifference: 28,
  redirectToPeer: 155,
} as const;

/** Fields of struct __sk_buff. */
const PACKET = { length: 0, mark: 8, hasVlan: 20, priority: 32, arrivedBy: 36, device: 40 } as const;

/** Offsets in an Ethernet frame with a 20-byte IPv4 header. */
const FRAME = {
  type: 12,
  version: 14,
  id: 18,
  fragment: 20,
  protocol: 23,
  ipChecksum: 24,
  ipAddresses: 26,
  sequence: 38,
  tcpFlags: 47,
  tcpChecksum: 50,
} as const;
const IP_ADDRESSES = 8;
const IS_IN_PSEUDO_HEADER = 0x10;
const HARDWARE_ADDRESSES = 12;
const IPV4 = 0x0008;
const VERSION_AND_LENGTH = 0x45;
const FRAGMENT_MASK = 0xff3f;
const TCP = 6;
const UDP = 17;
const FIN_SYN_RST = 7;
/** TC_ACT_SHOT. */
const DROP = 2;

/**
 * Stack layout, relative to r10: the frame from the EtherType to the TCP flags, then the map value and a second key.
 * Datagrams with less than six bytes of payload are too short for this read and take the slow path.
 */
const HEAD = { at: -62, from: FRAME.type, bytes: FRAME.tcpFlags + 1 - FRAME.type } as const;
const LEARNED_AT = -112;
const REVERSE_KEY_AT = -128;

/**
 * The map key: ingress device index, both addresses and both ports. Addresses and ports are already contiguous in the
 * frame, so the index overwrites the unused bytes before them. Its highest bit marks UDP.
 */
const KEY_AT = inHead(22);
const UDP_BIT = 0x80000000;
const KEY = { device: 0, source: 4, destination: 8, ports: 12 } as const;
const LEARNED = {
  timeNs: 0,
  device: 8,
  generation: 12,
  addresses: 16,
  isToPeer: 28,
  isTranslated: 32,
  checksumDifference: 36,
  ipAddresses: 40,
} as const;
/** The key of a packet, and two fields that distinguish it from others. NAT changes only the addresses. */
const ARRIVAL = { ...KEY, sequence: 16, id: 20 } as const;
const UNCHANGED = [
  [4, ARRIVAL.device, KEY_AT + KEY.device],
  [4, ARRIVAL.ports, KEY_AT + KEY.ports],
  [4, ARRIVAL.sequence, inHead(FRAME.sequence)],
  [2, ARRIVAL.id, inHead(FRAME.id)],
] as const;
const ADDRESSES = [
  [4, ARRIVAL.source, KEY_AT + KEY.source],
  [4, ARRIVAL.destination, KEY_AT + KEY.destination],
] as const;

export const FLOWS_MAP: BpfMap = {
  name: 'skep_flows',
  type: 'lruHash',
  entriesMax: 16_384,
  keyBytes: 16,
  valueBytes: 48,
};

/** Holds one counter. Flows learned under another value are invalid. */
export const GENERATION_MAP: BpfMap = {
  name: 'skep_generation',
  type: 'array',
  entriesMax: 1,
  keyBytes: 4,
  valueBytes: 4,
};

/** Holds the last packet that each CPU has left to the slow path. */
export const ARRIVAL_MAP: BpfMap = {
  name: 'skep_arrival',
  type: 'perCpuArray',
  entriesMax: 1,
  keyBytes: 4,
  valueBytes: 24,
};

/** Descriptors of the maps. */
export interface FastPathMaps {
  readonly flows: number;
  readonly generation: number;
  readonly arrival: number;
}

export interface KernelFeatures {
  /** Whether bpf_ktime_get_coarse_ns is available. */
  readonly hasCoarseClock: boolean;
  /** Whether the kernel counts packets sent with bpf_redirect_peer, which `docker stats` must show. */
  readonly hasPeerStats: boolean;
  /** Whether programs can be attached with tcx instead of tc filters. */
  readonly hasTcx: boolean;
}

/** Derives the features from the release that `uname -r` prints. */
export function kernelFeatures(kernelRelease: string): KernelFeatures {
  const isAtLeast = (minimum: string): boolean => isVersionAtLeast(kernelRelease, minimum) === true;
  return {
    hasCoarseClock: isAtLeast('5.11'),
    hasPeerStats: isAtLeast('6.7'),
    hasTcx: isAtLeast('6.6'),
  };
}

/** Assembles the egress program of a device that leads to a container or to other hosts. */
export function learnProgram(
  { flows, generation, arrival }: FastPathMaps,
  kernel: KernelFeatures,
  leadsTo: FastPathAttachment['leadsTo'],
): Buffer {
  const isToPeer = leadsTo === 'container' && kernel.hasPeerStats;
  return assemble([
    set('r6', 'r1'),
    load(4, 'r1', 'r6', PACKET.priority),
    jumpIf('r1', '!=', FAST_PATH_PRIORITY.number, 'done'),
    // Clear the priority, because the host's own qdiscs would interpret it.
    set('r1', 0),
    store(4, 'r6', PACKET.priority, 'r1'),
    ...readFlow(PACKET.arrivedBy, 'forget reverse'),
    ...findArrival(arrival),
    // It is another packet if this one has waited in a queue, or if NAT has changed a port.
    ...UNCHANGED.flatMap(([size, field, at]) => [
      load(size, 'r1', 'r7', field),
      load(size, 'r2', 'r10', at),
      jumpIf('r1', '!=', 'r2', 'done'),
    ]),
    ...learnTranslation(flows),
    readClock(kernel),
    store(8, 'r10', LEARNED_AT + LEARNED.timeNs, 'r0'),
    load(4, 'r1', 'r6', PACKET.device),
    store(4, 'r10', LEARNED_AT + LEARNED.device, 'r1'),
    loadArray('r1', generation),
    load(4, 'r1', 'r1', 0),
    store(4, 'r10', LEARNED_AT + LEARNED.generation, 'r1'),
    store(4, 'r10', LEARNED_AT + LEARNED.isToPeer, isToPeer ? 1 : 0),
    ...readPacket(0, LEARNED_AT + LEARNED.addresses, HARDWARE_ADDRESSES),
    jumpIf('r0', '!=', 0, 'done'),
    loadMap('r1', flows),
    set('r2', 'r7'),
    set('r3', 'r10'),
    add('r3', LEARNED_AT),
    set('r4', 0),
    call(HELPER.putIntoMap),
    jump('done'),
    // Conntrack must see the acknowledgement of a FIN, or it soon forgets the half-closed connection.
    'forget reverse',
    ...withReverseKey(flows),
    call(HELPER.deleteFromMap),
    ...passOn(),
  ]);
}

/**
 * Stores the packet's addresses, and how they differ from those of its arrival in r7. Jumps to `done` for a translated
 * packet, unless it is TCP and either direction of its connection has carried bulk data.
 */
function learnTranslation(flows: number): Line[] {
  return [
    load(8, 'r1', 'r10', KEY_AT + KEY.source),
    store(8, 'r10', LEARNED_AT + LEARNED.ipAddresses, 'r1'),
    store(8, 'r10', LEARNED_AT + LEARNED.isTranslated, 0),
    load(4, 'r1', 'r7', ARRIVAL.source),
    load(4, 'r2', 'r10', KEY_AT + KEY.source),
    jumpIf('r1', '!=', 'r2', 'is translated'),
    load(4, 'r1', 'r7', ARRIVAL.destination),
    load(4, 'r2', 'r10', KEY_AT + KEY.destination),
    jumpIf('r1', '==', 'r2', 'has translation'),
    'is translated',
    load(4, 'r1', 'r10', KEY_AT + KEY.device),
    jumpIf('r1', '>', UDP_BIT - 1, 'done'),
    load(4, 'r1', 'r6', PACKET.length),
    jumpIf('r1', '>', BULK_BYTES, 'is bulk'),
    ...withReverseKey(flows),
    call(HELPER.findInMap),
    jumpIf('r0', '==', 0, 'done'),
    'is bulk',
    set('r1', 'r7'),
    add('r1', ARRIVAL.source),
    set('r2', IP_ADDRESSES),
    set('r3', 'r10'),
    add('r3', KEY_AT + KEY.source),
    set('r4', IP_ADDRESSES),
    set('r5', 0),
    call(HELPER.checksumDifference),
    store(4, 'r10', LEARNED_AT + LEARNED.checksumDifference, 'r0'),
    store(4, 'r10', LEARNED_AT + LEARNED.isTranslated, 1),
    'has translation',
  ];
}

/** Assembles the ingress program. */
export function useProgram({ flows, generation, arrival }: FastPathMaps, kernel: KernelFeatures): Buffer {
  return assemble([
    set('r6', 'r1'),
    ...readFlow(PACKET.device, 'forget'),
    ...withKey(flows),
    call(HELPER.findInMap),
    jumpIf('r0', '==', 0, 'slow path'),
    set('r7', 'r0'),
    loadArray('r1', generation),
    load(4, 'r1', 'r1', 0),
    load(4, 'r2', 'r7', LEARNED.generation),
    jumpIf('r1', '!=', 'r2', 'slow path'),
    readClock(kernel),
    load(8, 'r1', 'r7', LEARNED.timeNs),
    subtract('r0', 'r1'),
    jumpIf('r0', '>', FLOW_TTL_NS, 'slow path'),
    ...writeLearned(0, LEARNED.addresses, HARDWARE_ADDRESSES),
    jumpIf('r0', '!=', 0, 'done'),
    load(4, 'r1', 'r7', LEARNED.isTranslated),
    jumpIf('r1', '==', 0, 'has addresses'),
    ...updateChecksum(HELPER.updateTcpChecksum, FRAME.tcpChecksum, IS_IN_PSEUDO_HEADER),
    ...updateChecksum(HELPER.updateIpChecksum, FRAME.ipChecksum, 0),
    ...writeLearned(FRAME.ipAddresses, LEARNED.ipAddresses, IP_ADDRESSES),
    jumpIf('r0', '!=', 0, 'drop'),
    'has addresses',
    // Clear both, as the slow path does. With the priority, a container could renew its flows forever.
    set('r1', 0),
    store(4, 'r6', PACKET.mark, 'r1'),
    store(4, 'r6', PACKET.priority, 'r1'),
    load(4, 'r1', 'r7', LEARNED.device),
    set('r2', 0),
    load(4, 'r3', 'r7', LEARNED.isToPeer),
    jumpIf('r3', '!=', 0, 'to peer'),
    call(HELPER.redirect),
    exit(),
    'to peer',
    call(HELPER.redirectToPeer),
    exit(),
    'drop',
    set('r0', DROP),
    exit(),
    'forget',
    ...withKey(flows),
    call(HELPER.deleteFromMap),
    jump('done'),
    'slow path',
    ...findArrival(arrival),
    ...[...UNCHANGED, ...ADDRESSES].flatMap(([size, field, at]) => [
      load(size, 'r1', 'r10', at),
      store(size, 'r7', field, 'r1'),
    ]),
    ...passOn(),
  ]);
}

/** Points r7 to this CPU's arrival. */
function findArrival(arrival: number): Line[] {
  return [
    store(4, 'r10', REVERSE_KEY_AT, 0),
    ...withKey(arrival, REVERSE_KEY_AT),
    call(HELPER.findInMap),
    jumpIf('r0', '==', 0, 'done'),
    set('r7', 'r0'),
  ];
}

/** Copies a field of the entry in r7 into the packet. */
function writeLearned(to: number, field: number, bytes: number): Line[] {
  return [
    set('r1', 'r6'),
    set('r2', to),
    set('r3', 'r7'),
    add('r3', field),
    set('r4', bytes),
    set('r5', 0),
    call(HELPER.writePacket),
  ];
}

/** Adds the difference in the entry in r7 to a checksum of the packet. */
function updateChecksum(helper: number, at: number, flags: number): Line[] {
  return [
    set('r1', 'r6'),
    set('r2', at),
    set('r3', 0),
    load(4, 'r4', 'r7', LEARNED.checksumDifference),
    set('r5', flags),
    call(helper),
    jumpIf('r0', '!=', 0, 'drop'),
  ];
}

/**
 * Writes the packet's flow key to the stack. Jumps to `done` for anything but unfragmented TCP or UDP over IPv4 without
 * options or VLAN, and to `onControl` for SYN, FIN and RST.
 */
function readFlow(deviceField: number, onControl: string): Line[] {
  return [
    load(4, 'r1', 'r6', PACKET.hasVlan),
    jumpIf('r1', '!=', 0, 'done'),
    ...readPacket(HEAD.from, HEAD.at, HEAD.bytes),
    jumpIf('r0', '!=', 0, 'done'),
    load(2, 'r1', 'r10', inHead(FRAME.type)),
    jumpIf('r1', '!=', IPV4, 'done'),
    load(1, 'r1', 'r10', inHead(FRAME.version)),
    jumpIf('r1', '!=', VERSION_AND_LENGTH, 'done'),
    load(2, 'r1', 'r10', inHead(FRAME.fragment)),
    and('r1', FRAGMENT_MASK),
    jumpIf('r1', '!=', 0, 'done'),
    load(1, 'r1', 'r10', inHead(FRAME.protocol)),
    load(4, 'r2', 'r6', deviceField),
    jumpIf('r1', '==', UDP, 'of UDP'),
    jumpIf('r1', '!=', TCP, 'done'),
    store(4, 'r10', KEY_AT, 'r2'),
    load(1, 'r1', 'r10', inHead(FRAME.tcpFlags)),
    and('r1', FIN_SYN_RST),
    jumpIf('r1', '!=', 0, onControl),
    jump('has key'),
    'of UDP',
    or32('r2', UDP_BIT),
    store(4, 'r10', KEY_AT, 'r2'),
    'has key',
  ];
}

function readPacket(from: number, to: number, bytes: number): Line[] {
  return [
    set('r1', 'r6'),
    set('r2', from),
    set('r3', 'r10'),
    add('r3', to),
    set('r4', bytes),
    call(HELPER.readPacket),
  ];
}

function readClock({ hasCoarseClock }: KernelFeatures): Line {
  return call(hasCoarseClock ? HELPER.nowByTick : HELPER.now);
}

/** Loads a map and the key on the stack as the first two arguments. */
function withKey(map: number, at = KEY_AT): Line[] {
  return [loadMap('r1', map), set('r2', 'r10'), add('r2', at)];
}

/** Like {@link withKey}, for the key with which the replies to a leaving TCP packet arrive. */
function withReverseKey(map: number): Line[] {
  const swap = (size: 2 | 4, first: number, second: number): Line[] => [
    load(size, 'r1', 'r10', KEY_AT + first),
    store(size, 'r10', REVERSE_KEY_AT + second, 'r1'),
    load(size, 'r1', 'r10', KEY_AT + second),
    store(size, 'r10', REVERSE_KEY_AT + first, 'r1'),
  ];
  return [
    load(4, 'r1', 'r6', PACKET.device),
    store(4, 'r10', REVERSE_KEY_AT + KEY.device, 'r1'),
    ...swap(4, KEY.source, KEY.destination),
    ...swap(2, KEY.ports, KEY.ports + 2),
    ...withKey(map, REVERSE_KEY_AT),
  ];
}

/** Passes the packet on to the next program (TC_ACT_UNSPEC). */
function passOn(): Line[] {
  return ['done', set('r0', -1), exit()];
}

/** Returns the stack offset of a frame offset. */
function inHead(offset: number): number {
  return HEAD.at + offset - HEAD.from;
}
