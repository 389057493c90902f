/** Whether `value` is an object other than an array. */
export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads a key that a user chose. Unlike `record[key]`, it does not find inherited properties such as `constructor`. */
export function ownValue<T>(record: Readonly<Record<string, T>> | undefined, key: string): T | undefined {
  return record !== undefined && Object.hasOwn(record, key) ? record[key] : undefined;
}

/** Returns undefined if `text` is not valid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the string at a path of keys in parsed JSON, or undefined if there is none. */
export function stringAt(value: unknown, ...path: readonly string[]): string | undefined {
  const found = path.reduce((parent, key) => (isRecord(parent) ? parent[key] : undefined), value);
  return typeof found === 'string' ? found : undefined;
}
