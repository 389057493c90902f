/**
 * Computes where foreign firewalls need a rule that accepts container traffic. Every chain on a hook must accept a
 * packet, so our own table cannot override a drop. Their explicit rules stay in force, and we only preempt their
 * default drops.
 */
import type { ForeignChain, ForeignRule, ForeignTable } from './foreign-table.ts';

/** A position for our jump: before the rule with this handle, or at the end of the chain. */
export interface Opening {
  readonly chain: string;
  readonly before?: number;
}

interface Trace {
  readonly openings: readonly Opening[];
  /** Whether an unmatched packet can return from the chain. */
  readonly isOpenEnded: boolean;
}

/** Traces unmatched packets through the chains of one table, ignoring the chain `ours`. */
export class ChainTracer {
  /** The chains that an unmatched packet traverses. A new rule in one of them can change its path. */
  readonly visited = new Set<string>();
  readonly #table: ForeignTable;
  readonly #ours: string;

  constructor(table: ForeignTable, ours: string) {
    this.#table = table;
    this.#ours = ours;
  }

  /** Returns the positions at which an unmatched packet is dropped. Empty for a firewall that accepts by default. */
  openingsOf(base: ForeignChain): readonly Opening[] {
    const { openings, isOpenEnded } = this.#trace(base, new Set());
    return isOpenEnded && base.isDropPolicy ? [...openings, this.#atEnd(base)] : openings;
  }

  rulesOf(chain: ForeignChain): readonly ForeignRule[] {
    return chain.rules.filter(({ target }) => target !== this.#ours);
  }

  #trace(chain: ForeignChain, callers: ReadonlySet<string>): Trace {
    this.visited.add(chain.name);
    const openings: Opening[] = [];
    let isOpenEnded = false;
    const rules = this.rulesOf(chain);
    for (const [index, rule] of rules.entries()) {
      const target = rule.target === undefined ? undefined : this.#table.get(rule.target);
      if (rule.isConditional) {
        isOpenEnded ||= rule.verdict === 'return';
      } else if (rule.verdict === 'drop') {
        return { openings: [...openings, this.#opening(chain, rules, index)], isOpenEnded };
      } else if (rule.verdict !== undefined) {
        return { openings, isOpenEnded: isOpenEnded || rule.verdict === 'return' };
      } else if (target !== undefined && !callers.has(target.name)) {
        const inner = this.#trace(target, new Set([...callers, chain.name]));
        openings.push(...inner.openings);
        if (rule.isGoto || !inner.isOpenEnded) {
          return { openings, isOpenEnded: isOpenEnded || inner.isOpenEnded };
        }
      }
    }
    return { openings, isOpenEnded: true };
  }

  #atEnd(chain: ForeignChain): Opening {
    const rules = this.rulesOf(chain);
    return this.#opening(chain, rules, rules.length);
  }

  /** Goes before the rules that log the drop, so that accepted packets are not logged as blocked. */
  #opening({ name }: ForeignChain, rules: readonly ForeignRule[], closedAt: number): Opening {
    let position = closedAt;
    for (let index = closedAt - 1; index >= 0; index -= 1) {
      const rule = rules[index];
      if (rule === undefined || this.#isDeciding(rule)) {
        break;
      }
      position = this.#isLogging(rule) ? index : position;
    }
    const before = rules[position]?.handle;
    return before === undefined ? { chain: name } : { chain: name, before };
  }

  #isDeciding({ verdict, target }: ForeignRule): boolean {
    return verdict !== undefined || this.#targetRules(target).some((rule) => this.#isDeciding(rule));
  }

  #isLogging({ isLog, target }: ForeignRule): boolean {
    return isLog || this.#targetRules(target).some((rule) => this.#isLogging(rule));
  }

  #targetRules(target: string | undefined): readonly ForeignRule[] {
    return target === undefined ? [] : (this.#table.get(target)?.rules ?? []);
  }
}

export interface OpeningRequest {
  /** `ip filter` */
  readonly table: string;
  readonly content: ForeignTable;
  /** Name of our chain in foreign tables. It identifies everything that we add. */
  readonly ours: string;
  /** nft patterns of our interfaces, such as `skb*`. If empty, our rules are removed. */
  readonly devices: readonly string[];
}

export interface OpeningChange {
  /** nft commands. Empty if nothing needs to change. */
  readonly transaction: string;
  /** The foreign chains to watch for changes. */
  readonly chains: ReadonlySet<string>;
}

/** Renders the transaction that accepts our interfaces' packets in a foreign table. */
export function renderOpenings({ table, content, ours, devices }: OpeningRequest): OpeningChange {
  const tracer = new ChainTracer(content, ours);
  const bases = devices.length === 0 ? [] : [...content.values()].filter(({ hook }) => hook === 'forward');
  const openings = bases.flatMap((base) => tracer.openingsOf(base));
  const isNeeded = openings.length > 0;
  const desired = new Map(openings.map((one) => [positionKey(one), one]));
  const removals: string[] = [];
  for (const chain of content.values()) {
    for (const [index, { target, handle }] of chain.rules.entries()) {
      if (target !== ours) {
        continue;
      }
      const next = chain.rules.slice(index + 1).find((rule) => rule.target !== ours)?.handle;
      const position = positionKey(
        next === undefined ? { chain: chain.name } : { chain: chain.name, before: next },
      );
      if (!desired.delete(position)) {
        removals.push(`delete rule ${table} ${chain.name} handle ${String(handle)}`);
      }
    }
  }
  const existing = content.get(ours);
  const lines = [
    ...(isNeeded && !isUpToDate(existing, devices) ? ownChain(table, ours, devices) : []),
    ...removals,
    ...[...desired.values()].map(({ chain, before }) =>
      before === undefined
        ? `add rule ${table} ${chain} counter jump ${ours}`
        : `insert rule ${table} ${chain} position ${String(before)} counter jump ${ours}`,
    ),
    ...(!isNeeded && existing !== undefined
      ? [`flush chain ${table} ${ours}`, `delete chain ${table} ${ours}`]
      : []),
  ];
  return {
    transaction: lines.length === 0 ? '' : `${lines.join('\n')}\n`,
    chains: tracer.visited,
  };
}

function positionKey({ chain, before }: Opening): string {
  return `${chain} ${String(before)}`;
}

/**
 * Matches interfaces by name, not by group. The iptables command, and thus ufw, fails on a table with rules that it
 * cannot express.
 */
function ownChain(table: string, ours: string, devices: readonly string[]): string[] {
  return [
    `add chain ${table} ${ours}`,
    `flush chain ${table} ${ours}`,
    ...devices.flatMap((device) =>
      ['iifname', 'oifname'].map((key) => `add rule ${table} ${ours} ${key} "${device}" counter accept`),
    ),
  ];
}

function isUpToDate(existing: ForeignChain | undefined, devices: readonly string[]): boolean {
  const desired = devices.flatMap((device) => [`iifname ${device}`, `oifname ${device}`]);
  const found = existing?.rules.map(({ matches, verdict }) =>
    verdict === 'accept' ? deviceTest(matches) : '',
  );
  return found?.join() === desired.join();
}

function deviceTest(matches: ForeignRule['matches']): string {
  const [only] = matches;
  const { left, right } = (only?.['match'] ?? {}) as {
    readonly left?: { readonly meta?: { readonly key?: string } };
    readonly right?: unknown;
  };
  return matches.length === 1 && typeof right === 'string' ? `${left?.meta?.key ?? ''} ${right}` : '';
}
