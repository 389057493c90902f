/**
 * Finds the published ports that the host's firewalls restrict only on IPv4. An IPv6 client passes none of the IPv4 rules,
 * and no forward rule at all if the userland proxy serves it. Pure.
 */
import type { IpFamily } from '@skep/kernel';

import type { DualPort } from '../state/dual-ports.ts';
import { mappedTargets } from './closed-ports.ts';
import type { FilterHook, ForeignChain, ForeignRule, ForeignTable } from './foreign-table.ts';
import { matchesOf, type Match, type Packet } from './rule-match.ts';

export interface HostFirewalls extends Pick<Packet, 'uplinks' | 'devices'> {
  /** By family and name: `ip filter`. */
  readonly tables: ReadonlyMap<string, ForeignTable>;
  /** The name of our chain in these tables. */
  readonly ours: string;
}

type Outcome = 'accepted' | 'restricted' | 'undecided';

/** Returns the chain, as `ip filter FORWARD`, that restricts a port on IPv4, unless one restricts it on IPv6 too. */
export function ipv4OnlyRestriction(firewalls: HostFirewalls, port: DualPort): string | undefined {
  const { protocol, port: publishedPort, targetPort, targets, ipv6Target } = port;
  const find = (family: IpFamily, hook: FilterHook, forwardedTo?: readonly string[]): string | undefined =>
    restrictingChain(firewalls, hook, {
      family,
      protocol,
      publishedPort,
      port: forwardedTo === undefined ? publishedPort : targetPort,
      ...(forwardedTo && { targets: forwardedTo }),
      uplinks: firewalls.uplinks,
      devices: firewalls.devices,
    });
  const ipv4 = find(4, 'prerouting') ?? find(4, 'forward', targets);
  const ipv6 =
    ipv4 &&
    (find(6, 'prerouting') ??
      (ipv6Target === undefined ? find(6, 'input') : find(6, 'forward', [ipv6Target])));
  return ipv6 === undefined ? ipv4 : undefined;
}

function restrictingChain(
  { tables, ours }: HostFirewalls,
  hook: FilterHook,
  packet: Packet,
): string | undefined {
  for (const [name, table] of tables) {
    const isRelevant = name.startsWith('inet ') || name.startsWith(packet.family === 4 ? 'ip ' : 'ip6 ');
    const tracer = new RestrictionTracer(table, { packet, ours, isOpened: hook === 'forward' });
    const base = [...table.values()].find(
      (chain) => isRelevant && chain.hook === hook && tracer.restricts(chain),
    );
    if (base !== undefined) {
      return `${name} ${base.name}`;
    }
  }
  return undefined;
}

interface TraceOptions {
  readonly packet: Packet;
  readonly ours: string;
  /** Whether `swarmd` preempts the default drop of the hook, which then restricts nothing. */
  readonly isOpened: boolean;
}

/** If in doubt, it counts a port as restricted on IPv4, and as open on IPv6. */
class RestrictionTracer {
  readonly #table: ForeignTable;
  readonly #options: TraceOptions;
  /** Each chain is traced once for each kind of path to it, which also ends loops. */
  readonly #outcomes = new Map<string, Outcome>();

  constructor(table: ForeignTable, options: TraceOptions) {
    this.#table = table;
    this.#options = options;
  }

  restricts(base: ForeignChain): boolean {
    const outcome = this.#trace(base.name, []);
    return (
      outcome === 'restricted' || (outcome === 'undecided' && base.isDropPolicy && !this.#options.isOpened)
    );
  }

  /** `path` has the results of the conditions of the rules that lead to the chain. */
  #trace(name: string, path: readonly Match[]): Outcome {
    const key = `${name} ${[...new Set(path)].sort().join()}`;
    if (!this.#outcomes.has(key)) {
      this.#outcomes.set(key, 'undecided');
      this.#outcomes.set(key, this.#traceRules(this.#table.get(name)?.rules ?? [], path));
    }
    return this.#outcomes.get(key) ?? 'undecided';
  }

  #traceRules(rules: readonly ForeignRule[], path: readonly Match[]): Outcome {
    const { packet, ours } = this.#options;
    for (const rule of rules.filter(({ target }) => target !== ours)) {
      const matches = matchesOf(rule, packet);
      if (matches.includes('no')) {
        continue;
      }
      const isCertain = matches.every((match) => match === 'yes' || match === 'port');
      const outcome = this.#outcomeOf(rule, [...path, ...matches]);
      const isAccepted =
        outcome === 'accepted' && (isCertain || (packet.family === 6 && !matches.includes('some')));
      if (outcome === 'restricted' || isAccepted) {
        return outcome;
      }
      if (isCertain && (rule.verdict === 'return' || rule.isGoto)) {
        return 'undecided';
      }
    }
    return 'undecided';
  }

  #outcomeOf(rule: ForeignRule, path: readonly Match[]): Outcome {
    if (rule.verdict === 'drop') {
      if (path.length === 0 && this.#options.isOpened) {
        return 'accepted';
      }
      return path.includes('port') || !path.includes('some') ? 'restricted' : 'undecided';
    }
    if (rule.target !== undefined) {
      return this.#trace(rule.target, path);
    }
    if (mappedTargets(rule).some((name) => this.#trace(name, path) === 'restricted')) {
      return 'restricted';
    }
    return rule.verdict === 'accept' ? 'accepted' : 'undecided';
  }
}
