import { isRecord } from './json.ts';

/** Applies a JSON merge patch (RFC 7396): `null` removes, objects merge, everything else replaces. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) {
    return patch;
  }
  const merged = new Map<string, unknown>(isRecord(target) ? Object.entries(target) : []);
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) {
      merged.delete(key);
    } else {
      merged.set(key, mergePatch(merged.get(key), value));
    }
  }
  // Object.fromEntries makes `__proto__` an own property, which validation then rejects as an unknown key.
  return Object.fromEntries(merged);
}

/** Returns a merge patch that turns `current` into `desired`. It sets every key that `desired` lacks to `null`. */
export function replacingPatch(current: object, desired: object): Record<string, unknown> {
  const before = new Map<string, unknown>(Object.entries(current));
  const patch = new Map<string, unknown>([...before.keys()].map((key) => [key, null]));
  for (const [key, value] of Object.entries(desired)) {
    const old = before.get(key);
    patch.set(key, isRecord(old) && isRecord(value) ? replacingPatch(old, value) : (value ?? null));
  }
  return Object.fromEntries(patch);
}
