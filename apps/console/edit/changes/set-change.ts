/** Spec lists whose order is irrelevant. */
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
 * Returns the entries removed from and added to an unordered list. Returns `undefined` for other values, or if only the
 * order differs.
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
