// The expressions from which the rules of the policy table are built.
import type { WireDenial, WirePorts } from '@skep/wire';

/**
 * A connection is checked in both directions, so that a removed rule also stops a server that only sends. The rules for
 * replies are those for requests with source and destination exchanged.
 */
export interface Direction {
  /** Starts the names of its chains and maps. */
  readonly name: 'request' | 'reply';
  readonly client: 'saddr' | 'daddr';
  readonly server: 'saddr' | 'daddr';
  readonly port: 'sport' | 'dport';
  /** The device on the client's side. */
  readonly side: 'iif' | 'oif';
}

export const REQUEST: Direction = {
  name: 'request',
  client: 'saddr',
  server: 'daddr',
  port: 'dport',
  side: 'iif',
};
export const REPLY: Direction = {
  name: 'reply',
  client: 'daddr',
  server: 'saddr',
  port: 'sport',
  side: 'oif',
};
export const DIRECTIONS = [REQUEST, REPLY] as const;

export const FAMILIES = ['ip', 'ip6'] as const;
export type Family = (typeof FAMILIES)[number];

export type DenyRule = WireDenial['rule'];
export const DENY_RULES: readonly DenyRule[] = ['allow-from', 'allow-to', 'node-ports'];

export const familyOf = (address: string): Family => (address.includes(':') ? 'ip6' : 'ip');

export const denyChain = (rule: DenyRule): string => `deny_${rule.replace('-', '_')}`;

/** The kernel fills these sets with the denied connections. */
export const deniedSet = (rule: DenyRule, family: Family): string =>
  `denied_${rule.replace('-', '_')}_${family}`;

/** Only a request is counted and rejected. */
export function deny({ name }: Direction, rule: DenyRule): string {
  return name === 'reply' ? 'drop' : `goto ${denyChain(rule)}`;
}

/** Returns a rule that matches any of the elements, or no rule if there is none. */
export function ruleFor(match: string, elements: Iterable<string | number>, verdict: string): string[] {
  const unique = [...new Set(elements)].sort();
  return unique.length === 0 ? [] : [`${match} { ${unique.join(', ')} } ${verdict}`];
}

/** Like {@link ruleFor}, with one rule per family. Each element starts with an address, which `field` is compared with. */
export function addressRules(field: string, elements: readonly string[], verdict: string): string[] {
  const byFamily = Map.groupBy(elements, familyOf);
  return FAMILIES.flatMap((family) => ruleFor(`${family} ${field}`, byFamily.get(family) ?? [], verdict));
}

export function portMatch({ port }: Direction, { protocol, first, last }: WirePorts): string {
  return `${protocol} ${port} ${String(first)}${first === last ? '' : `-${String(last)}`}`;
}

export interface Grant {
  /** An address or a network. */
  readonly peer: string;
  readonly ports?: WirePorts | undefined;
}

/** Returns the rules that accept the grants. All single ports of single addresses take one hash lookup. */
export function acceptRules(direction: Direction, field: string, grants: readonly Grant[]): string[] {
  const exact: string[] = [];
  const byPorts = new Map<string, string[]>();
  for (const { peer, ports } of grants) {
    if (ports !== undefined && ports.first === ports.last && !peer.includes('/')) {
      exact.push(`${peer} . ${ports.protocol} . ${String(ports.first)}`);
    } else {
      const match = ports === undefined ? '' : `${portMatch(direction, ports)} `;
      const peers = byPorts.get(match) ?? [];
      peers.push(peer);
      byPorts.set(match, peers);
    }
  }
  return [
    ...addressRules(`${field} . meta l4proto . th ${direction.port}`, exact, 'accept'),
    ...[...byPorts.keys()]
      .sort()
      .flatMap((match) => addressRules(field, byPorts.get(match) ?? [], `${match}accept`)),
  ];
}
