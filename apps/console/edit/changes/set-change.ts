/** Lists of a spec in which it does not matter what comes first. */
const SETS: ReadonlySet<string> = new Set([
  'capabilityAdd',
  'capabilityDrop',
  'configs',
  'constraints',
  'env',
  'groups',
  'hosts',
  'mounts',
  'networks',
  'ports',
  'secrets',
  'ulimits',
]);

export interface SetChange {
  readonly removed: readonly unknown[];
  readonly added: readonly unknown[];
}

/**
 * What differs between two such lists, so that one variable in forty is not to be looked for. Undefined for other values,
 * and where nothing but the order differs.
 */
export function setChange(path: string, before: unknown, after: unknown): SetChange | undefined {
  const isSet = SETS.has(path.split('.').at(-1) ?? '');
  if (!isSet || !Array.isArray(before) || !Array.isArray(after)) {
    return undefined;
  }
  const removed = without(before, after);
  const added = without(after, before);
  return removed.length + added.length === 0 ? undefined : { removed, added };
}

function without(items: readonly unknown[], others: readonly unknown[]): readonly unknown[] {
  const known = new Set(others.map((item) => JSON.stringify(item)));
  return items.filter((item) => !known.has(JSON.stringify(item)));
}
