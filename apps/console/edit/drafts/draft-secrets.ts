import { readLocal, writeLocal } from '../../api/local-storage.ts';
import type { StoredDraft } from './draft-store.ts';

/** Complete drafts that contain secrets. They survive navigation, but not a reload. */
const inMemory = new Map<string, StoredDraft<unknown>>();

/** The local storage key of a flag that records that a draft had secrets. */
const flagOf = (key: string): string => `skep.draft-secrets.${key}`;

export function holdSecrets(key: string, draft: StoredDraft<unknown>): void {
  inMemory.set(key, draft);
  writeLocal(flagOf(key), '');
}

export function releaseSecrets(key: string): void {
  inMemory.delete(key);
  writeLocal(flagOf(key), undefined);
}

export function heldDraft<T>(key: string): StoredDraft<T> | undefined {
  return inMemory.get(key) as StoredDraft<T> | undefined;
}

/** Whether the draft had secrets before a reload or in another tab. */
export function hasLostSecrets(key: string): boolean {
  return !inMemory.has(key) && readLocal(flagOf(key)) !== undefined;
}
