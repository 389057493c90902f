/** Replaces the time at `path` of an object, if it still has the value `fromMs`. */
export interface TimeChange {
  /** Field names and array indexes. */
  readonly path: readonly string[];
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns a copy with the change applied, or `value` itself if the time has another value or does not exist. */
export function withTimeChange<T>(value: T, change: TimeChange): T {
  const [key, ...path] = change.path;
  if (key === undefined) {
    return value === change.fromMs ? (change.toMs as T) : value;
  }
  if (typeof value !== 'object' || value === null) {
    return value;
  }
  const before = (value as Readonly<Record<string, unknown>>)[key];
  const after = withTimeChange(before, { ...change, path });
  if (after === before) {
    return value;
  }
  return Array.isArray(value) ? (value.with(Number(key), after) as T) : { ...value, [key]: after };
}
