/**
 * Parses the nftables tables of other programs (ufw, Docker, iptables, an administrator), in enough detail to trace a
 * packet that matches none of their conditions.
 */
import { z } from 'zod';

import { tryParseJson } from '@skep/kernel';

const Statement = z.record(z.string(), z.unknown());
const Entry = z.looseObject({
  chain: z
    .looseObject({
      family: z.string(),
      table: z.string(),
      name: z.string(),
      type: z.string().optional(),
      hook: z.string().optional(),
      policy: z.string().optional(),
    })
    .optional(),
  rule: z
    .looseObject({ chain: z.string(), handle: z.int(), expr: z.array(Statement).default([]) })
    .optional(),
});
const Listing = z.looseObject({ nftables: z.array(Entry) });
type Statement = z.infer<typeof Statement>;
type ChainEntry = NonNullable<z.infer<typeof Entry>['chain']>;

export type FilterHook = 'prerouting' | 'forward' | 'input';

export interface BaseChain {
  /** `ip filter` */
  readonly table: string;
  readonly name: string;
  readonly hook: FilterHook;
}

export interface ForeignRule {
  readonly handle: number;
  /** Whether the rule matches only some packets. */
  readonly isConditional: boolean;
  /** Absent for a rule that only counts, logs or marks. */
  readonly verdict?: 'accept' | 'drop' | 'return';
  readonly target?: string;
  /** Whether the target is entered by `goto`, which does not return to this chain. */
  readonly isGoto: boolean;
  readonly isLog: boolean;
  readonly matches: readonly Statement[];
}

export interface ForeignChain {
  readonly name: string;
  readonly hook?: FilterHook;
  readonly isDropPolicy: boolean;
  readonly rules: readonly ForeignRule[];
}

export type ForeignTable = ReadonlyMap<string, ForeignChain>;

/** Returns the prerouting, forward and input filter base chains in a listing of all chains. */
export function filterChains(chains: string): BaseChain[] {
  return entriesOf(chains).flatMap(({ chain }) => {
    const hook = chain === undefined ? undefined : filterHookOf(chain);
    return chain === undefined || hook === undefined || !['ip', 'ip6', 'inet'].includes(chain.family)
      ? []
      : [{ table: `${chain.family} ${chain.table}`, name: chain.name, hook }];
  });
}

/** Returns the tables that have a chain of this name, in a listing of all chains. */
export function tablesWith(chains: string, name: string): string[] {
  return entriesOf(chains).flatMap(({ chain }) =>
    chain?.name === name ? [`${chain.family} ${chain.table}`] : [],
  );
}

/** Parses the output of `nft -j list table`. */
export function parseForeignTable(text: string): ForeignTable {
  const entries = entriesOf(text);
  const rules = new Map<string, ForeignRule[]>();
  for (const { rule } of entries) {
    if (rule !== undefined) {
      rules.set(rule.chain, [...(rules.get(rule.chain) ?? []), parseRule(rule.handle, rule.expr)]);
    }
  }
  return new Map(
    entries.flatMap(({ chain }): [string, ForeignChain][] => {
      if (chain === undefined) {
        return [];
      }
      const { name, policy } = chain;
      const hook = filterHookOf(chain);
      const parsed = { name, isDropPolicy: policy === 'drop', rules: rules.get(name) ?? [] };
      return [[name, hook === undefined ? parsed : { ...parsed, hook }]];
    }),
  );
}

/** Whether rules name all these interfaces, which means that the administrator has configured them. */
export function hasRulesForDevices(table: ForeignTable, devices: readonly string[]): boolean {
  const matches = JSON.stringify(
    [...table.values()].flatMap(({ rules }) => rules.map((rule) => rule.matches)),
  );
  return devices.every((device) => matches.includes(JSON.stringify(device)));
}

function entriesOf(text: string): z.infer<typeof Entry>[] {
  return Listing.safeParse(tryParseJson(text)).data?.nftables ?? [];
}

function filterHookOf({ type, hook }: ChainEntry): FilterHook | undefined {
  return type === 'filter' && (hook === 'prerouting' || hook === 'forward' || hook === 'input')
    ? hook
    : undefined;
}

/** Statements that neither match packets nor issue a verdict. */
const NEUTRAL_STATEMENTS = new Set([
  'counter',
  'comment',
  'mangle',
  'notrack',
  'set',
  'meter',
  'ct helper',
  'tproxy',
  'last',
]);
const EFFECTS: Readonly<Record<string, Effect>> = {
  accept: { verdict: 'accept' },
  return: { verdict: 'return' },
  drop: { verdict: 'drop' },
  reject: { verdict: 'drop' },
  log: { isLog: true },
};
/** iptables targets, of which nft shows only the name. */
const EXTENSIONS: Readonly<Record<string, Effect>> = {
  LOG: { isLog: true },
  NFLOG: { isLog: true },
  ULOG: { isLog: true },
  REJECT: { verdict: 'drop' },
  DROP: { verdict: 'drop' },
};
const Jump = z.looseObject({ target: z.string() });
/** An iptables match or target, of which nft shows only the name. */
const Extension = z.looseObject({ type: z.string(), name: z.string() });

type Effect = Partial<Pick<ForeignRule, 'verdict' | 'target' | 'isGoto' | 'isLog'>>;

function parseRule(handle: number, statements: readonly Statement[]): ForeignRule {
  const effects = statements.map((statement) => effectOf(statement));
  const matches = statements.filter((_, index) => effects[index] === undefined);
  const rule = { handle, isConditional: matches.length > 0, isGoto: false, isLog: false, matches };
  return Object.assign(rule, ...effects) as ForeignRule;
}

/** Returns the effect of a statement, or undefined for a match. */
function effectOf(statement: Statement): Effect | undefined {
  const [[kind, value] = ['', undefined]] = Object.entries(statement);
  if (kind === 'jump' || kind === 'goto') {
    return { target: Jump.safeParse(value).data?.target ?? '', isGoto: kind === 'goto' };
  }
  if (kind === 'xt') {
    const { type, name = '' } = Extension.safeParse(value).data ?? {};
    return type === 'target' ? (EXTENSIONS[name] ?? {}) : name === 'comment' ? {} : undefined;
  }
  return EFFECTS[kind] ?? (NEUTRAL_STATEMENTS.has(kind) ? {} : undefined);
}
