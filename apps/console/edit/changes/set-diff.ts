/** Spec lists whose order is irrelevant. */
const UNORDERED_FIELDS: ReadonlySet<string> = new Set([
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

export interface SetDiff {
  readonly removed: readonly unknown[];
  readonly added: readonly unknown[];
}

/**
 * Returns the entries removed from and added to an unordered list. Returns `undefined` for other values, or if only the
 * order differs.
 */
export function diffSet(path: string, before: unknown = [], after: unknown = []): SetDiff | undefined {
  const isSet = UNORDERED_FIELDS.has(path.split('.').at(-1) ?? '');
  if (!isSet || !Array.isArray(before) || !Array.isArray(after)) {
    return undefined;
  }
  const removed = without(before, after);
  const added = without(after, before);
  return removed.length + added.length === 0 ? undefined : { removed, added };
}

function without(items: readonly unknown[], others: readonly unknown[]): readonly unknown[] {
  const excluded = new Set(others.map((item) => JSON.stringify(item)));
  return items.filter((item) => !excluded.has(JSON.stringify(item)));
}
