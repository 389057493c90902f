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

/** The changes to a table whose sets and hooks stay the same. */
export interface NftDelta {
  readonly sets: readonly {
    readonly name: string;
    readonly definition: string;
    /** An element with a new value is in both. */
    readonly deleted: ReadonlyMap<string, string>;
    readonly added: ReadonlyMap<string, string>;
  }[];
  readonly chains: readonly {
    readonly name: string;
    readonly from: NftChain | undefined;
    readonly to: NftChain | undefined;
  }[];
}

/** Returns a table's family and name in nft syntax: `ip skep`, `ip6 skep`. */
function nftTableOf(family: IpFamily, name: string): string {
  return `${family === 4 ? 'ip' : 'ip6'} ${name}`;
}

export type OurTables = Readonly<
  Record<'ipv4' | 'ipv6' | 'inet' | 'bridge' | 'timeouts' | 'closedPorts', string>
>;

/** Returns all tables that we may create. `inet` and `bridge` enforce isolation. */
export function ourTables(name: string): OurTables {
  return {
    ipv4: nftTableOf(4, name),
    ipv6: nftTableOf(6, name),
    inet: `inet ${name}_policy`,
    bridge: `bridge ${name}_policy`,
    timeouts: `ip ${name}_timeouts`,
    closedPorts: `ip6 ${name}_ports`,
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
 * Renders the transaction that changes a table. Elements are deleted first and chains last, because a referenced chain
 * cannot be deleted. New chains precede the rules that refer to them.
 */
export function renderNftDelta(table: string, { sets, chains }: NftDelta): string {
  const removed = chains.filter(({ to }) => to === undefined);
  const lines = [
    ...sets.flatMap(({ name, deleted }) => elementLines('delete', table, name, deleted)),
    ...chains.flatMap(({ name, from, to }) => (!from && to ? chainLine(table, name, to) : [])),
    ...chains.flatMap(({ name, from, to }) => [
      ...(from && to ? [`flush chain ${table} ${name}`] : []),
      ...(to?.rules ?? []).map((rule) => `add rule ${table} ${name} ${rule}`),
    ]),
    ...sets.flatMap(({ name, added }) => elementLines('add', table, name, added)),
    ...['flush', 'delete'].flatMap((verb) => removed.map(({ name }) => `${verb} chain ${table} ${name}`)),
  ];
  return lines.map((line) => `${line}\n`).join('');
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

function sorted<T>(map: ReadonlyMap<string, T>): [string, T][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
