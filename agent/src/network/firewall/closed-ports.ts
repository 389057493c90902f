import type { ForeignChain, ForeignRule, ForeignTable } from './foreign-table.ts';
import { ChainTracer } from './openings.ts';

export type HostPort =
  | { readonly protocol: 'tcp' | 'udp'; readonly number: number }
  | { readonly protocol: 'vrrp'; readonly number?: undefined };

/** nft prints the number of a protocol that is missing from `/etc/protocols`. */
const PROTOCOL_NUMBERS = { tcp: 6, udp: 17, sctp: 132, vrrp: 112 } as const;

/**
 * Whether an input chain drops new connections from other hosts to a port. If in doubt, returns false: an administrator
 * who allows a network or an interface has also allowed the port.
 */
export function isPortClosed(table: ForeignTable, base: ForeignChain, port: HostPort): boolean {
  return new ChainTracer(table, '').openingsOf(base).length > 0 && !mayAccept(table, base, port);
}

function mayAccept(table: ForeignTable, chain: ForeignChain, port: HostPort): boolean {
  return chain.rules.some((rule) => {
    if (!mayMatch(rule, port)) {
      return false;
    }
    const targets = [...(rule.target === undefined ? [] : [rule.target]), ...mappedTargets(rule)];
    return (
      rule.verdict === 'accept' ||
      targets.some((name) => {
        const target = table.get(name);
        return target !== undefined && mayAccept(table, target, port);
      })
    );
  });
}

/** Returns the target chains of a rule's verdict maps. */
export function mappedTargets({ matches }: ForeignRule): string[] {
  const maps = matches.flatMap((match) =>
    match['vmap'] === undefined ? [] : [JSON.stringify(match['vmap'])],
  );
  return maps.flatMap((text) => [...text.matchAll(/"target":"([^"]+)"/g)].map(([, name = '']) => name));
}

function mayMatch({ matches }: ForeignRule, port: HostPort): boolean {
  const results = matches.map((match) => evaluateMatch(match, port));
  // nft does not show the states of an iptables conntrack match. Without a port match, assume established connections.
  const isEstablishedOnly = results.includes('state') && !results.includes('port');
  return !results.includes('no') && !isEstablishedOnly;
}

const PROTOCOLS: ReadonlySet<unknown> = new Set(['icmp', 'icmp6', 'tcp', 'udp']);

/**
 * Evaluates one match for a new packet to the port. `port`: it names the port. `state`: it tests unknown conntrack
 * states.
 */
function evaluateMatch(
  match: ForeignRule['matches'][number],
  port: HostPort,
): 'no' | 'maybe' | 'port' | 'state' {
  const extension = fieldOf(match['xt'], 'name');
  if (extension !== undefined) {
    return extension === 'conntrack' || extension === 'state'
      ? 'state'
      : extension !== port.protocol && PROTOCOLS.has(extension)
        ? 'no'
        : 'maybe';
  }
  const test = match['match'];
  const [left, right] = [fieldOf(test, 'left'), fieldOf(test, 'right')];
  if (fieldOf(test, 'op') === '!=') {
    return 'maybe';
  }
  const [payload, meta, tracked] = [fieldOf(left, 'payload'), fieldOf(left, 'meta'), fieldOf(left, 'ct')];
  if (payload !== undefined) {
    return evaluatePayload(
      String(fieldOf(payload, 'protocol')),
      String(fieldOf(payload, 'field')),
      right,
      port,
    );
  }
  if (meta !== undefined) {
    const key = fieldOf(meta, 'key');
    const isExcluded =
      key === 'l4proto' ? !includesProtocol(right, port) : key === 'iifname' && includes(right, 'lo');
    return isExcluded ? 'no' : 'maybe';
  }
  return tracked === undefined || includes(right, 'new') ? 'maybe' : 'no';
}

function evaluatePayload(
  protocol: string,
  field: string,
  right: unknown,
  port: HostPort,
): 'no' | 'maybe' | 'port' {
  if (protocol === 'ip') {
    return field === 'protocol' && !includesProtocol(right, port) ? 'no' : 'maybe';
  }
  if (protocol !== port.protocol && protocol !== 'th') {
    return 'no';
  }
  return field === 'dport' && port.number !== undefined && includes(right, port.number) ? 'port' : 'no';
}

export function includesProtocol(
  right: unknown,
  { protocol }: { readonly protocol: keyof typeof PROTOCOL_NUMBERS },
): boolean {
  return includes(right, protocol) || includes(right, PROTOCOL_NUMBERS[protocol]);
}

/** Whether the right side of a comparison can contain a value: a literal, a set, a range, or any named set. */
export function includes(right: unknown, value: string | number): boolean {
  if (right === value || (typeof right === 'string' && right.startsWith('@'))) {
    return true;
  }
  const [set, range] = [fieldOf(right, 'set'), fieldOf(right, 'range')];
  if (Array.isArray(range) && typeof value === 'number') {
    const [first, last] = range.map(Number);
    return value >= (first ?? 0) && value <= (last ?? 0);
  }
  const members: unknown[] = Array.isArray(right) ? right : Array.isArray(set) ? set : [];
  return members.some((member) => includes(member, value));
}

export function fieldOf(value: unknown, field: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[field] : undefined;
}
