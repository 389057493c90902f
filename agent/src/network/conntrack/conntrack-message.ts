/** The ctnetlink messages that list and delete conntrack entries (linux/netfilter/nfnetlink_conntrack.h). */
import { formatIp } from '@skep/kernel';

import { attributesOf, messagesOf } from '../kernel/netlink-reader.ts';
import type { NetlinkRequest } from '../kernel/netlink.ts';

const CONNTRACK = 1 << 8;
const MESSAGE = { new: CONNTRACK, get: CONNTRACK | 1, delete: CONNTRACK | 2 } as const;
const NLMSG_ERROR = 2;
const NLMSG_DONE = 3;
const NLM_F_DUMP = 0x300;
const FAMILY_BYTES = 4;
const CTA = { original: 1, reply: 2, id: 12, zone: 18 } as const;
const TUPLE = { ip: 1, protocol: 2 } as const;
const IP = { source: 1, destination: 2, source6: 3, destination6: 4 } as const;
const PROTOCOL = { number: 1, sourcePort: 2, destinationPort: 3 } as const;

/** A conntrack entry. */
export interface Flow {
  /** IP protocol number: 6 is TCP, 17 is UDP. */
  readonly protocol: number;
  readonly source: string;
  readonly destination: string;
  /** 0 for a protocol without ports. */
  readonly destinationPort: number;
  /** The source of replies. It differs from the destination after DNAT. */
  readonly replySource: string;
  readonly replySourcePort: number;
  /** Where replies are sent: an address and port of this host when the source was masqueraded. */
  readonly replyDestination: string;
  readonly replyDestinationPort: number;
  /** The address family and attributes that identify the entry to the kernel. */
  readonly identity: Buffer;
}

/** Requests the flows of all address families. */
export const LIST_FLOWS: NetlinkRequest = {
  type: MESSAGE.get,
  flags: NLM_F_DUMP,
  body: Buffer.alloc(FAMILY_BYTES),
  what: 'list conntrack entries',
};

export function deleteFlow({ identity }: Flow): NetlinkRequest {
  return {
    type: MESSAGE.delete,
    flags: 0,
    body: identity,
    what: 'delete a conntrack entry',
  };
}

export interface FlowsPart {
  readonly flows: readonly Flow[];
  /** Whether this datagram ends the dump. */
  readonly isLast: boolean;
}

/** With `addresses`, it skips the entries that contain none of them. A search takes far less time than decoding. */
export function decodeFlows(datagram: Buffer, addresses?: readonly Buffer[]): FlowsPart {
  const present = addresses?.filter((address) => datagram.includes(address));
  const isWanted = (body: Buffer): boolean => present?.some((address) => body.includes(address)) ?? true;
  const messages = messagesOf(datagram);
  const end = messages.findIndex(({ type }) => type === NLMSG_DONE || type === NLMSG_ERROR);
  const flows = (end === -1 ? messages : messages.slice(0, end)).flatMap(({ type, body }) =>
    type === MESSAGE.new && isWanted(body) ? (decodeFlow(body) ?? []) : [],
  );
  return { flows, isLast: end !== -1 };
}

function decodeFlow(body: Buffer): Flow | undefined {
  const parts = attributesOf(body.subarray(FAMILY_BYTES));
  const original = tupleOf(parts.get(CTA.original)?.value);
  const reply = tupleOf(parts.get(CTA.reply)?.value);
  if (original === undefined || reply === undefined) {
    return undefined;
  }
  const identity = [CTA.original, CTA.id, CTA.zone].flatMap((type) => parts.get(type)?.bytes ?? []);
  return {
    protocol: original.protocol,
    source: original.source,
    destination: original.destination,
    destinationPort: original.destinationPort,
    replySource: reply.source,
    replySourcePort: reply.sourcePort,
    replyDestination: reply.destination,
    replyDestinationPort: reply.destinationPort,
    // Copied, because the receive buffer is reused.
    identity: Buffer.concat([Buffer.of(body.readUInt8(0), 0, 0, 0), ...identity]),
  };
}

const nested = (value: Buffer = Buffer.alloc(0)): ReturnType<typeof attributesOf> => attributesOf(value);

function tupleOf(tuple: Buffer | undefined) {
  const parts = nested(tuple);
  const addresses = nested(parts.get(TUPLE.ip)?.value);
  const source = addressOf((addresses.get(IP.source) ?? addresses.get(IP.source6))?.value);
  const destination = addressOf((addresses.get(IP.destination) ?? addresses.get(IP.destination6))?.value);
  const transport = nested(parts.get(TUPLE.protocol)?.value);
  const protocol = transport.get(PROTOCOL.number);
  const portOf = (type: number): number => {
    const port = transport.get(type)?.value;
    return port?.length === 2 ? port.readUInt16BE(0) : 0;
  };
  return source === undefined || destination === undefined || protocol === undefined
    ? undefined
    : {
        source,
        destination,
        sourcePort: portOf(PROTOCOL.sourcePort),
        destinationPort: portOf(PROTOCOL.destinationPort),
        protocol: protocol.value.readUInt8(0),
      };
}

function addressOf(bytes: Buffer | undefined): string | undefined {
  if (bytes?.length === 16) {
    return formatIp({ family: 6, value: BigInt(`0x${bytes.toString('hex')}`) });
  }
  return bytes?.length === 4 ? bytes.join('.') : undefined;
}
