/** Compares the conditions of another program's rule with a new connection to a published port. Pure. */
import { overlapsPrefix, parsePrefix, type IpFamily } from '@skep/kernel';

import type { DualPort } from '../state/dual-ports.ts';
import { fieldOf, includes, includesProtocol } from './closed-ports.ts';
import type { ForeignRule } from './foreign-table.ts';

/** The first packet of a connection from outside, as one hook sees it. */
export interface Packet {
  readonly family: IpFamily;
  readonly protocol: DualPort['protocol'];
  readonly publishedPort: number;
  readonly port: number;
  /** The addresses or subnets of its containers, once it is forwarded. */
  readonly targets?: readonly string[];
  /** The devices of the host's default routes. */
  readonly uplinks: readonly string[];
  /** The patterns of our devices, such as `skv*`. */
  readonly devices: readonly string[];
}

/**
 * `port`: the condition names the port. `some`: it holds for particular clients, or tests what this code cannot know. Such
 * a rule is a restriction of the port only if it also names the port.
 */
export type Match = 'no' | 'some' | 'maybe' | 'yes' | 'port';

export function matchesOf({ matches }: ForeignRule, packet: Packet): Match[] {
  const hasProtocol = /"l4proto"|"protocol"}|"tcp"|"udp"/.test(JSON.stringify(matches));
  return matches.map((match) => {
    const extension = fieldOf(match['xt'], 'name');
    return typeof extension === 'string'
      ? matchExtension(extension, packet, hasProtocol)
      : matchTest(match['match'], packet);
  });
}

/** nft shows only the name of an iptables match. Without a protocol, `conntrack` tests a state other than "new". */
function matchExtension(name: string, { protocol }: Packet, hasProtocol: boolean): Match {
  if (name === 'conntrack' || name === 'multiport' || name === protocol) {
    return hasProtocol ? 'maybe' : 'no';
  }
  return ['state', 'icmp', 'icmp6', 'tcp', 'udp'].includes(name) ? 'no' : 'some';
}

function matchTest(test: unknown, packet: Packet): Match {
  const [left, right] = [fieldOf(test, 'left'), fieldOf(test, 'right')];
  const isNegated = ['!=', '!'].includes(String(fieldOf(test, 'op')));
  const header = fieldOf(fieldOf(left, 'payload'), 'protocol');
  if (
    typeof header === 'string' &&
    ![packet.family === 4 ? 'ip' : 'ip6', 'th', 'ether', packet.protocol].includes(header)
  ) {
    return 'no';
  }
  const key = keyOf(left);
  const concatenated = fieldOf(left, 'concat');
  if (concatenated !== undefined) {
    // The elements of such a set are not compared.
    return /"dport"|"proto-dst"/.test(JSON.stringify(concatenated)) ? 'maybe' : 'some';
  }
  const isPort = key === 'dport' || key === 'proto-dst';
  if (isPort && !['==', '!=', 'in'].includes(String(fieldOf(test, 'op')))) {
    return 'maybe';
  }
  const field = String(key).replace(/^ip6? /, '');
  const match = FIELD_TESTS[field]?.(right, packet) ?? 'some';
  // An allow list denies the clients that it does not name.
  const isAllowList = isNegated && match === 'some' && ['saddr', 'iif', 'iifname'].includes(field);
  return isAllowList ? 'maybe' : isNegated ? NEGATED[match] : match;
}

function keyOf(left: unknown): unknown {
  return (
    fieldOf(fieldOf(left, 'payload'), 'field') ?? fieldOf(fieldOf(left, 'meta') ?? fieldOf(left, 'ct'), 'key')
  );
}

const NEGATED: Readonly<Record<Match, Match>> = {
  no: 'yes',
  some: 'some',
  maybe: 'some',
  yes: 'no',
  port: 'no',
};

type FieldTest = (right: unknown, packet: Packet) => Match;

const holds = (isTrue: boolean): Match => (isTrue ? 'yes' : 'no');
const isNamedSet = (right: unknown): boolean => typeof right === 'string' && right.startsWith('@');
const portTest = (right: unknown, port: number): Match =>
  isNamedSet(right) ? 'maybe' : includes(right, port) ? 'port' : 'no';
const protocolTest: FieldTest = (right, packet) => holds(includesProtocol(right, packet));
const inputTest: FieldTest = (right, { uplinks }) =>
  right === 'lo' ? 'no' : hasDevice(right, uplinks) ? 'maybe' : 'some';
const outputTest: FieldTest = (right, { devices }) => (hasDevice(right, devices) ? 'maybe' : 'no');

/** By the name of a header field, or the key of `meta` or `ct`. */
const FIELD_TESTS: Readonly<Record<string, FieldTest>> = {
  dport: (right, { port }) => portTest(right, port),
  'proto-dst': (right, { publishedPort }) => portTest(right, publishedPort),
  l4proto: protocolTest,
  protocol: protocolTest,
  nexthdr: protocolTest,
  nfproto: (right, { family }) => holds(includes(right, `ipv${String(family)}`)),
  state: (right) => holds(includes(right, 'new')),
  status: (right, { targets }) => holds(targets !== undefined && includes(right, 'dnat')),
  daddr: (right, { targets }) =>
    targets === undefined || isNamedSet(right) ? 'some' : hasTarget(right, targets) ? 'maybe' : 'no',
  iif: inputTest,
  iifname: inputTest,
  oif: outputTest,
  oifname: outputTest,
};

function membersOf(right: unknown): readonly unknown[] {
  const members = fieldOf(right, 'set') ?? right;
  return Array.isArray(members) ? members : [members];
}

function hasDevice(right: unknown, devices: readonly string[]): boolean {
  const covers = (pattern: string, name: string): boolean =>
    pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name;
  return membersOf(right).some(
    (name) =>
      typeof name === 'string' && devices.some((device) => covers(name, device) || covers(device, name)),
  );
}

function hasTarget(right: unknown, targets: readonly string[]): boolean {
  const prefixOf = (text: string): ReturnType<typeof parsePrefix> =>
    parsePrefix(text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`);
  return membersOf(right).some((member) => {
    const prefix = fieldOf(member, 'prefix');
    const named = prefixOf(
      typeof member === 'string'
        ? member
        : `${String(fieldOf(prefix, 'addr'))}/${String(fieldOf(prefix, 'len'))}`,
    );
    return targets
      .map(prefixOf)
      .some((target) => named === undefined || (target !== undefined && overlapsPrefix(named, target)));
  });
}
