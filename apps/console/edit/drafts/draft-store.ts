import { readLocal, writeLocal } from '../../api/local-storage.ts';

/** Unapplied user input, stored in IndexedDB. Secrets are never stored. */
export interface StoredDraft<T> {
  readonly value: T;
  readonly savedAtMs: number;
}

const DATABASE = 'skep';
const DRAFTS = 'drafts';
/** A closing page can lose its transaction, so the local storage has each write until it is committed. */
const journalOf = (key: string): string => `skep.draft-journal.${key}`;

/** It stays open, because a page that is unloading can commit a transaction, but cannot wait for a connection. */
let connection: IDBDatabase | undefined;

function disconnect(): void {
  connection?.close();
  connection = undefined;
}

function openDatabase(): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(DATABASE, 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore(DRAFTS);
    };
    request.onsuccess = () => {
      disconnect();
      connection = request.result;
      connection.onclose = disconnect;
      connection.onversionchange = disconnect;
      resolve(connection);
    };
    request.onerror = () => {
      reject(request.error ?? new Error('no database'));
    };
  });
}

async function withDrafts<T>(
  mode: IDBTransactionMode,
  operation: (store: IDBObjectStore) => IDBRequest<T>,
): Promise<T> {
  const transaction = (connection ?? (await openDatabase())).transaction(DRAFTS, mode);
  const request = operation(transaction.objectStore(DRAFTS));
  transaction.commit();
  return new Promise<T>((resolve, reject) => {
    transaction.oncomplete = () => {
      resolve(request.result);
    };
    transaction.onabort = () => {
      reject(transaction.error ?? new Error('draft not stored'));
    };
  });
}

/** Returns the draft under `key`, or `undefined` if there is none or storage is unavailable. */
export async function loadDraft<T>(key: string): Promise<StoredDraft<T> | undefined> {
  try {
    const uncommitted = readLocal(journalOf(key));
    if (uncommitted === undefined) {
      return await withDrafts(
        'readonly',
        (store) => store.get(key) as IDBRequest<StoredDraft<T> | undefined>,
      );
    }
    const draft = (JSON.parse(uncommitted) as StoredDraft<T> | null) ?? undefined;
    void saveDraft(key, draft);
    return draft;
  } catch {
    return undefined;
  }
}

/** Stores a draft, or deletes it if it is undefined. */
export async function saveDraft<T>(key: string, draft: StoredDraft<T> | undefined): Promise<void> {
  const text = JSON.stringify(draft ?? null);
  writeLocal(journalOf(key), text);
  try {
    await withDrafts(
      'readwrite',
      (store) => (draft ? store.put(draft, key) : store.delete(key)) as IDBRequest<unknown>,
    );
    if (readLocal(journalOf(key)) === text) {
      writeLocal(journalOf(key), undefined);
    }
  } catch {
    // Storage can be unavailable in private windows. The text is still on the page.
  }
}

/** Returns the keys that start with `prefix`, or none if storage is unavailable. */
export async function draftKeys(prefix: string): Promise<readonly string[]> {
  try {
    const keys = await withDrafts('readonly', (store) =>
      store.getAllKeys(IDBKeyRange.bound(prefix, `${prefix}\uffff`)),
    );
    return keys.map(String);
  } catch {
    return [];
  }
}
