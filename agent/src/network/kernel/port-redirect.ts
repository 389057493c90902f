/**
 * nftables messages (linux/netfilter/nf_tables.h) that redirect a port inside a container. They are sent directly,
 * because a child process per container would cost many times as much.
 */
import { formatIp, type IpAddress } from '@skep/kernel';

import { attribute, nested, portBytes, text } from './netlink.ts';
import type { NetlinkRequest } from './netlink.ts';
import { NFT_FAMILIES, NF_TABLES, nftHeader, nftNumber as number, nftTransaction } from './nft-messages.ts';

const NLM_F_CREATE = 0x400;
const NLM_F_APPEND = 0x800;
const MESSAGE = {
  newTable: NF_TABLES,
  removeTable: NF_TABLES | 2,
  newChain: NF_TABLES | 3,
  newRule: NF_TABLES | 6,
};
const IPV4 = NFT_FAMILIES.ip;
const LOCAL_OUT = 3;
/** Responses are rewritten before conntrack, and queries after DNAT. */
const CHAINS = {
  answers: { type: 'filter', priority: -300 },
  questions: { type: 'filter', priority: -99 },
  translations: { type: 'nat', priority: -100 },
} as const;
const TABLE_NAME = 1;
const CHAIN = { table: 1, name: 3, hook: 4, type: 7 } as const;
const HOOK = { number: 1, priority: 2 } as const;
const RULE = { table: 1, chain: 2, expressions: 4 } as const;
const ELEMENT = 1;
const EXPRESSION = { name: 1, data: 2 } as const;
const VALUE = 1;
const REGISTER = 1;
const PAYLOAD = { network: 1, transport: 2 } as const;
const IP = { source: 12, destination: 16 } as const;
const PORT = { source: 0, destination: 2 } as const;
const META_PROTOCOL = 16;
const NAT_DESTINATION = 1;
const INET_CHECKSUM = 1;
/** Protocol numbers and checksum offsets. */
const PROTOCOL = {
  udp: { number: 17, checksum: 6 },
  tcp: { number: 6, checksum: 16 },
  icmp: { number: 1, checksum: 2 },
} as const;
const ICMP_UNREACHABLE = 3;
/** Offset of the original destination port in an ICMP error: after the ICMP header and the quoted IP header. */
const QUOTED_PORT_OFFSET = 8 + 20 + PORT.destination;

interface PortRedirect {
  readonly protocol: 'udp' | 'tcp';
  readonly address: IpAddress;
  readonly port: number;
  /** The target port, on the same address. */
  readonly toPort: number;
}

/**
 * `rewriting` changes the port in each packet, statelessly. A container that uses conntrack itself sees the server on
 * the original port. `translating` uses DNAT, which enables conntrack for all of the container's packets, but is also
 * allowed in a remapped user namespace.
 */
export type RedirectMode = 'rewriting' | 'translating';

/** Returns one transaction that replaces the table with these redirects for locally generated packets. */
export function redirectPorts(
  table: string,
  redirects: readonly PortRedirect[],
  mode: RedirectMode = 'rewriting',
): NetlinkRequest[] {
  const what = `redirect ${redirects.map(({ address, port }) => `${formatIp(address)}:${String(port)}`)[0] ?? 'ports'}`;
  const message = (type: number, attributes: readonly Buffer[]): NetlinkRequest => {
    const flags =
      type === MESSAGE.removeTable ? 0 : NLM_F_CREATE | (type === MESSAGE.newRule ? NLM_F_APPEND : 0);
    return { type, flags, body: Buffer.concat([nftHeader(IPV4), ...attributes]), what };
  };
  const name = text(TABLE_NAME, table);
  const chain = (of: keyof typeof CHAINS): NetlinkRequest =>
    message(MESSAGE.newChain, [
      text(CHAIN.table, table),
      text(CHAIN.name, of),
      nested(CHAIN.hook, [number(HOOK.number, LOCAL_OUT), number(HOOK.priority, CHAINS[of].priority)]),
      text(CHAIN.type, CHAINS[of].type),
    ]);
  const rule = (of: keyof typeof CHAINS, expressions: readonly Buffer[]): NetlinkRequest =>
    message(MESSAGE.newRule, [
      text(RULE.table, table),
      text(RULE.chain, of),
      nested(RULE.expressions, expressions),
    ]);
  const rewriting = (): NetlinkRequest[] => [
    chain('questions'),
    chain('answers'),
    ...redirects.flatMap((redirect) => [
      rule('questions', queryExpressions(redirect)),
      rule('answers', responseExpressions(redirect)),
      ...(redirect.protocol === 'udp' ? [rule('answers', icmpErrorExpressions(redirect))] : []),
    ]),
  ];
  const translating = (): NetlinkRequest[] => [
    chain('translations'),
    ...redirects.map((redirect) => rule('translations', translationExpressions(redirect))),
  ];
  const content = mode === 'rewriting' ? rewriting : translating;
  return nftTransaction(
    [
      // Replace any existing table. Creating it first keeps the deletion from failing.
      message(MESSAGE.newTable, [name]),
      message(MESSAGE.removeTable, [name]),
      message(MESSAGE.newTable, [name]),
      ...content(),
    ],
    what,
  );
}

/** `ip daddr 127.0.0.11 udp dport 53 udp dport set 65053` */
function queryExpressions({ protocol, address, port, toPort }: PortRedirect): Buffer[] {
  return [
    ...matchAddress(protocol, IP.destination, address),
    ...changePort(protocol, PORT.destination, { from: port, to: toPort }),
  ];
}

/** `ip saddr 127.0.0.11 udp sport 65053 udp sport set 53` */
function responseExpressions({ protocol, address, port, toPort }: PortRedirect): Buffer[] {
  return [
    ...matchAddress(protocol, IP.source, address),
    ...changePort(protocol, PORT.source, { from: toPort, to: port }),
  ];
}

/** Rewrites the port quoted in the ICMP error that a UDP client gets while no server is listening. */
function icmpErrorExpressions({ address, port, toPort }: PortRedirect): Buffer[] {
  return [
    ...matchAddress('icmp', IP.source, address),
    load(PAYLOAD.transport, 0, 1),
    isEqual(Buffer.of(ICMP_UNREACHABLE)),
    ...changePort('icmp', QUOTED_PORT_OFFSET, { from: toPort, to: port }),
  ];
}

/** `ip daddr 127.0.0.11 udp dport 53 dnat to :65053` */
function translationExpressions({ protocol, address, port, toPort }: PortRedirect): Buffer[] {
  return [
    ...matchAddress(protocol, IP.destination, address),
    load(PAYLOAD.transport, PORT.destination, 2),
    isEqual(portBytes(port)),
    setRegister(portBytes(toPort)),
    // Type, family, and the register with the port. Without an address register, the address is unchanged.
    expression('nat', [number(1, NAT_DESTINATION), number(2, IPV4), number(5, REGISTER)]),
  ];
}

function matchAddress(protocol: keyof typeof PROTOCOL, field: number, address: IpAddress): Buffer[] {
  const addressBytes = Buffer.alloc(4);
  addressBytes.writeUInt32BE(Number(address.value));
  return [
    // The address comes first, because it rules out nearly all packets.
    load(PAYLOAD.network, field, 4),
    isEqual(addressBytes),
    expression('meta', [number(1, REGISTER), number(2, META_PROTOCOL)]),
    isEqual(Buffer.of(PROTOCOL[protocol].number)),
  ];
}

function changePort(
  protocol: keyof typeof PROTOCOL,
  offset: number,
  port: { readonly from: number; readonly to: number },
): Buffer[] {
  return [
    load(PAYLOAD.transport, offset, 2),
    isEqual(portBytes(port.from)),
    setRegister(portBytes(port.to)),
    expression('payload', [
      number(5, REGISTER),
      number(2, PAYLOAD.transport),
      number(3, offset),
      number(4, 2),
      number(6, INET_CHECKSUM),
      number(7, PROTOCOL[protocol].checksum),
    ]),
  ];
}

function load(base: number, offset: number, length: number): Buffer {
  return expression('payload', [number(1, REGISTER), number(2, base), number(3, offset), number(4, length)]);
}

function isEqual(value: Buffer): Buffer {
  return expression('cmp', [number(1, REGISTER), number(2, 0), nested(3, [attribute(VALUE, value)])]);
}

function setRegister(value: Buffer): Buffer {
  return expression('immediate', [number(1, REGISTER), nested(2, [attribute(VALUE, value)])]);
}

function expression(name: string, data: readonly Buffer[]): Buffer {
  return nested(ELEMENT, [text(EXPRESSION.name, name), nested(EXPRESSION.data, data)]);
}
