import type { StoredDraft } from './draft-store.ts';

/** Complete drafts that contain secrets. They survive navigation, but not a reload. */
const inMemory = new Map<string, StoredDraft<unknown>>();

/** The local storage key of a flag that records that a draft had secrets. */
const flagOf = (key: string): string => `skep.draft-secrets.${key}`;

export function holdSecrets(key: string, draft: StoredDraft<unknown>): void {
  inMemory.set(key, draft);
  try {
    localStorage.setItem(flagOf(key), '');
  } catch {
    // Storage can be unavailable in private windows.
  }
}

export function releaseSecrets(key: string): void {
  inMemory.delete(key);
  try {
    localStorage.removeItem(flagOf(key));
  } catch {
    // Without storage, there is no flag to remove.
  }
}

export function heldDraft<T>(key: string): StoredDraft<T> | undefined {
  return inMemory.get(key) as StoredDraft<T> | undefined;
}

/** Whether the draft had secrets before a reload or in another tab. */
export function hasLostSecrets(key: string): boolean {
  try {
    return !inMemory.has(key) && localStorage.getItem(flagOf(key)) !== null;
  } catch {
    return false;
  }
}
