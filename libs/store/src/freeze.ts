/**
 * Recursively freezes a JSON-like value, so that an accidental write to stored data throws instead of making managers
 * diverge. Skips frozen values, and byte arrays, which cannot be frozen.
 */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array || Object.isFrozen(value)) {
    return value;
  }
  Object.freeze(value);
  for (const child of Object.values(value)) {
    if (typeof child === 'object' && child !== null) {
      deepFreeze(child);
    }
  }
  return value;
}
