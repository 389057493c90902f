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
 */
import type { BpfMap } from './bpf.ts';

/**
 * Lifetime of a learned flow. Then a packet takes the slow path, so rules, conntrack timeouts and routes still apply.
 */
const FLOW_TTL_NS = 2_000_000_000;

/** Helper numbers from linux/bpf.h. */
const HELPER = {
  findInMap: 1,
  putIntoMap: 2,
  deleteFromMap: 3,
  now: 5,
  nowByTick: 160,
  writePacket: 9,
  redirect: 23,
  readPacket: 26,
  redirectToPeer: 155,
} as const;

/** Fields of struct __sk_buff. */
const PACKET = { mark: 8, hasVlan: 20, priority: 32, arrivedBy: 36, device: 40 } as const;

/** Offsets in an Ethernet frame with a 20-byte IPv4 header. */
const FRAME = { type: 12, version: 14, fragment: 20, protocol: 23, tcpFlags: 47 } as const;
const HARDWARE_ADDRESSES = 12;
const IPV4 = 0x0008;
const VERSION_AND_LENGTH = 0x45;
const FRAGMENT_MASK = 0xff3f;
const TCP = 6;
const UDP = 17;
const FIN_SYN_RST = 7;

/**
 * Stack layout, relative to r10: the frame from the EtherType to the TCP flags, then the map value. Datagrams with less
 * than six bytes of payload are too short for this read and take the slow path.
 */
const HEAD = { at: -62, from: FRAME.type, bytes: FRAME.tcpFlags + 1 - FRAME.type } as const;
const LEARNED_AT = -96;

/**
 * The map key: ingress device index, both addresses and both ports. Addresses and ports are already contiguous in the
 * frame, so the index overwrites the unused bytes before them. Its highest bit marks UDP.
 */
const KEY_AT = inHead(22);
const UDP_BIT = 0x80000000;
const LEARNED = { timeNs: 0, device: 8, generation: 12, addresses: 16, isToPeer: 28 } as const;

export const FLOWS_MAP: BpfMap = {
  name: 'skep_flows',
  type: 'lruHash',
  entriesMax: 16_384,
  keyBytes: 16,
  valueBytes: 32,
};

/** Holds one counter. Flows learned under another value are invalid. */
export const GENERATION_MAP: BpfMap = {
  name: 'skep_generation',
  type: 'array',
  entriesMax: 1,
  keyBytes: 4,
  valueBytes: 4,
};

/** Descriptors of both maps. */
export interface FastPathMaps {
  readonly flows: number;
  readonly generation: number;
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
  const [major = 0, minor = 0] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10));
  const isAtLeast = (minMajor: number, minMinor: number): boolean =>
    major > minMajor || (major === minMajor && minor >= minMinor);
  return {
    hasCoarseClock: isAtLeast(5, 11),
    hasPeerStats: isAtLeast(6, 7),
    hasTcx: isAtLeast(6, 6),
  };
}

/** Assembles the egress program of a device that leads to a container or to other hosts. */
export function learnProgram(
  { flows, generation }: FastPathMaps,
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
    ...readFlow(PACKET.arrivedBy, 'done'),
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
    ...withKey(flows),
    set('r3', 'r10'),
    add('r3', LEARNED_AT),
    set('r4', 0),
    call(HELPER.putIntoMap),
    ...passOn(),
  ]);
}

/** Assembles the ingress program. */
export function useProgram({ flows, generation }: FastPathMaps, kernel: KernelFeatures): Buffer {
  return assemble([
    set('r6', 'r1'),
    ...readFlow(PACKET.device, 'forget'),
    ...withKey(flows),
    call(HELPER.findInMap),
    jumpIf('r0', '==', 0, 'done'),
    set('r7', 'r0'),
    loadArray('r1', generation),
    load(4, 'r1', 'r1', 0),
    load(4, 'r2', 'r7', LEARNED.generation),
    jumpIf('r1', '!=', 'r2', 'done'),
    readClock(kernel),
    load(8, 'r1', 'r7', LEARNED.timeNs),
    subtract('r0', 'r1'),
    jumpIf('r0', '>', FLOW_TTL_NS, 'done'),
    set('r1', 'r6'),
    set('r2', 0),
    set('r3', 'r7'),
    add('r3', LEARNED.addresses),
    set('r4', HARDWARE_ADDRESSES),
    set('r5', 0),
    call(HELPER.writePacket),
    jumpIf('r0', '!=', 0, 'done'),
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
    'forget',
    ...withKey(flows),
    call(HELPER.deleteFromMap),
    ...passOn(),
  ]);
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
function withKey(map: number): Line[] {
  return [loadMap('r1', map), set('r2', 'r10'), add('r2', KEY_AT)];
}

/** Passes the packet on to the next program (TC_ACT_UNSPEC). */
function passOn(): Line[] {
  return ['done', set('r0', -1), exit()];
}

/** Returns the stack offset of a frame offset. */
function inHead(offset: number): number {
  return HEAD.at + offset - HEAD.from;
}
