/**
 * Compares two JSON-like values (plus `Uint8Array`) structurally. An `undefined` property counts as absent, because
 * {@link encodeCbor} omits it.
 */
export function isDeepEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) {
    return true;
  }
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return false;
  }
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    return a instanceof Uint8Array && b instanceof Uint8Array && areBytesEqual(a, b);
  }
  if (Array.isArray(a) || Array.isArray(b)) {
    return (
      Array.isArray(a) &&
      Array.isArray(b) &&
      a.length === b.length &&
      a.every((item: unknown, index) => isDeepEqual(item, b[index]))
    );
  }
  return areRecordsEqual(a as Readonly<Record<string, unknown>>, b as Readonly<Record<string, unknown>>);
}

function areBytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.byteLength === b.byteLength && a.every((byte, index) => byte === b[index]);
}

function areRecordsEqual(
  a: Readonly<Record<string, unknown>>,
  b: Readonly<Record<string, unknown>>,
): boolean {
  for (const key of Object.keys(a)) {
    if (!isDeepEqual(a[key], Object.hasOwn(b, key) ? b[key] : undefined)) {
      return false;
    }
  }
  for (const key of Object.keys(b)) {
    // A key such as `constructor` is also defined on the prototype of `a`.
    if (b[key] !== undefined && !Object.hasOwn(a, key)) {
      return false;
    }
  }
  return true;
}
