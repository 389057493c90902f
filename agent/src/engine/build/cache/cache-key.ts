import { hash } from 'node:crypto';

/** Hashes JSON values. */
export function cacheKey(...parts: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(parts));
}
