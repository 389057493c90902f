/** The Ethernet frames of the data path probe. Pure. */

/** "Local experimental Ethertype 1" of IEEE 802. The frames are not IP, so host firewalls see only the VXLAN packet. */
export const PROBE_ETHER_TYPE = 0x88b5;

const ETHERNET_BYTES = 14;
/** By the first byte of the payload, starting at 1. */
const KINDS = [undefined, 'ping', 'pong'] as const;
/** Payload size of a small probe: the Ethernet minimum. */
export const SMALL_BYTES = 46;
const ID_OFFSET = 7;
const ID_BYTES_MAX = SMALL_BYTES - ID_OFFSET;

/** What a node has recently received from a peer. */
export const HEARD = { nothing: 0, smallOnly: 1, all: 2 } as const;

export interface Probe {
  /** Absent for a periodic probe. */
  readonly kind?: 'ping' | 'pong';
  /** The sender. */
  readonly nodeId: string;
  /** Size of this probe's payload, comparable to an MTU. */
  readonly bytes: number;
  /** MTU of the sender's VXLAN device: the size of its full-size probes. */
  readonly mtu: number;
  /** What the sender receives from the destination; one of {@link HEARD}. */
  readonly heard: number;
}

export function encodeProbe(probe: Probe, macs: { readonly from: string; readonly to: string }): Buffer {
  const frame = Buffer.alloc(ETHERNET_BYTES + probe.bytes);
  frame.write(`${macs.to}${macs.from}`.replaceAll(':', ''), 'hex');
  frame.writeUInt16BE(PROBE_ETHER_TYPE, 12);
  const payload = frame.subarray(ETHERNET_BYTES);
  payload.writeUInt8(KINDS.indexOf(probe.kind) + 1, 0);
  payload.writeUInt8(probe.heard, 1);
  payload.writeUInt16BE(probe.bytes, 2);
  payload.writeUInt16BE(probe.mtu, 4);
  payload.writeUInt8(payload.write(probe.nodeId, ID_OFFSET, ID_BYTES_MAX, 'latin1'), 6);
  return frame;
}

/** Needs only the start of a frame. Returns undefined for anything but a probe. */
export function decodeProbe(frame: Buffer): Probe | undefined {
  const payload = frame.subarray(ETHERNET_BYTES);
  const index = (payload[0] ?? 0) - 1;
  if (payload.length < SMALL_BYTES || !(index in KINDS)) {
    return undefined;
  }
  const kind = KINDS[index];
  return {
    ...(kind === undefined ? {} : { kind }),
    nodeId: payload.toString('latin1', ID_OFFSET, ID_OFFSET + Math.min(payload.readUInt8(6), ID_BYTES_MAX)),
    bytes: payload.readUInt16BE(2),
    mtu: payload.readUInt16BE(4),
    heard: payload.readUInt8(1),
  };
}
