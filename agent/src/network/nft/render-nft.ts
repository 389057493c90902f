import type { IpFamily } from '@skep/kernel';

/**
 * Our nftables table as data: sets, maps and chains. Names and elements come only from the planner, which builds them
 * from parsed numbers and validated names.
 */
export interface NftModel {
  readonly sets: ReadonlyMap<string, NftSet>;
  readonly chains: ReadonlyMap<string, NftChain>;
}

/** A set (elements with an empty value) or a map. */
export interface NftSet {
  readonly kind: 'set' | 'map';
  /** `type ipv4_addr : verdict; flags interval`. */
  readonly definition: string;
  /** Element to value; the value is empty in a set. */
  readonly elements: ReadonlyMap<string, string>;
}

export interface NftChain {
  /** `type nat hook prerouting priority dstnat; policy accept;`. Absent for a regular chain. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

/** Returns a table's family and name in nft syntax: `ip skep`, `ip6 skep`. */
export function nftTableOf(family: IpFamily, name: string): string {
  return `${family === 4 ? 'ip' : 'ip6'} ${name}`;
}

export type OurTables = Readonly<Record<'ipv4' | 'ipv6' | 'inet' | 'bridge', string>>;

/** Returns all tables that we may create. The last two enforce isolation. */
export function ourTables(name: string): OurTables {
  return {
    ipv4: nftTableOf(4, name),
    ipv6: nftTableOf(6, name),
    inet: `inet ${name}_policy`,
    bridge: `bridge ${name}_policy`,
  };
}

/** Renders one transaction that replaces the table with the model. */
export function renderNftTable(table: string, model: NftModel): string {
  const lines = [`add table ${table}`, `delete table ${table}`, `add table ${table}`];
  for (const [name, set] of sorted(model.sets)) {
    lines.push(`add ${set.kind} ${table} ${name} { ${set.definition}; }`);
  }
  for (const [name, chain] of sorted(model.chains)) {
    lines.push(chainLine(table, name, chain));
  }
  for (const [name, chain] of sorted(model.chains)) {
    lines.push(...chain.rules.map((rule) => `add rule ${table} ${name} ${rule}`));
  }
  for (const [name, set] of sorted(model.sets)) {
    lines.push(...elementLines('add', table, name, set.elements));
  }
  return `${lines.join('\n')}\n`;
}

/**
 * Renders the transaction that changes a table from `from` to `to`, or nothing if they are equal. Elements are deleted
 * first and chains last, because a referenced chain cannot be deleted. New chains precede the rules that refer to them.
 */
export function renderNftDelta(table: string, from: NftModel, to: NftModel): string {
  if (!hasSameSchema(from, to)) {
    return renderNftTable(table, to);
  }
  const elements = (name: string, model: NftModel): ReadonlyMap<string, string> =>
    model.sets.get(name)?.elements ?? new Map<string, string>();
  const removed = sorted(from.chains).filter(([name]) => !to.chains.has(name));
  const lines = [
    ...sorted(to.sets).flatMap(([name, set]) =>
      elementLines('delete', table, name, difference(elements(name, from), set.elements)),
    ),
    ...sorted(to.chains).flatMap(([name, chain]) =>
      from.chains.has(name) ? [] : chainLine(table, name, chain),
    ),
    ...sorted(to.chains).flatMap(([name, chain]) =>
      chainDelta(table, name, { from: from.chains.get(name), to: chain }),
    ),
    ...sorted(to.sets).flatMap(([name, set]) =>
      elementLines('add', table, name, difference(set.elements, elements(name, from))),
    ),
    ...['flush', 'delete'].flatMap((verb) => removed.map(([name]) => `${verb} chain ${table} ${name}`)),
  ];
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

/** Whether the set definitions and hooks are equal. They cannot be changed in place. */
function hasSameSchema(from: NftModel, to: NftModel): boolean {
  const sets = [...to.sets].every(([name, set]) => {
    const old = from.sets.get(name);
    return old?.definition === set.definition && old.kind === set.kind;
  });
  return (
    sets &&
    from.sets.size === to.sets.size &&
    [...to.chains].every(([name, chain]) => {
      const old = from.chains.get(name);
      return old === undefined || old.hook === chain.hook;
    })
  );
}

function chainDelta(
  table: string,
  name: string,
  chains: { readonly from: NftChain | undefined; readonly to: NftChain },
): string[] {
  const { from, to } = chains;
  const rules = to.rules.map((rule) => `add rule ${table} ${name} ${rule}`);
  if (from === undefined) {
    return rules;
  }
  return isSameRules(from, to) ? [] : [`flush chain ${table} ${name}`, ...rules];
}

/** Renders a transaction that deletes the table if it exists. */
export function renderNftRemoval(table: string): string {
  return `add table ${table}\ndelete table ${table}\n`;
}

function chainLine(table: string, name: string, chain: NftChain): string {
  return chain.hook === undefined
    ? `add chain ${table} ${name}`
    : `add chain ${table} ${name} { ${chain.hook} }`;
}

function elementLines(
  verb: 'add' | 'delete',
  table: string,
  set: string,
  elements: ReadonlyMap<string, string>,
): string[] {
  if (elements.size === 0) {
    return [];
  }
  const text = sorted(elements).map(([key, value]) => (value === '' ? key : `${key} : ${value}`));
  return [`${verb} element ${table} ${set} { ${text.join(', ')} }`];
}

/** Elements of `a` that `b` lacks or gives another value. */
function difference(a: ReadonlyMap<string, string>, b: ReadonlyMap<string, string>): Map<string, string> {
  return new Map([...a].filter(([key, value]) => b.get(key) !== value));
}

function isSameRules(a: NftChain, b: NftChain): boolean {
  return a.rules.length === b.rules.length && a.rules.every((rule, index) => rule === b.rules[index]);
}

function sorted<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
