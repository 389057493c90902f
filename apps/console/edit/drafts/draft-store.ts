/** Unapplied user input, stored in IndexedDB. Secrets are never stored. */
export interface StoredDraft<T> {
  readonly value: T;
  readonly savedAtMs: number;
}

const DATABASE = 'skep';
const DRAFTS = 'drafts';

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
    return (
      (await withDrafts('readonly', (store) => store.get(key) as IDBRequest<StoredDraft<T> | undefined>)) ??
      undefined
    );
  } catch {
    return undefined;
  }
}

export async function saveDraft<T>(key: string, draft: StoredDraft<T>): Promise<void> {
  try {
    await withDrafts('readwrite', (store) => store.put(draft, key));
  } catch {
    // Storage can be unavailable in private windows. The text is still on the page.
  }
}

export async function deleteDraft(key: string): Promise<void> {
  try {
    await withDrafts('readwrite', (store) => store.delete(key) as IDBRequest<unknown>);
  } catch {
    // Without storage, there is no draft to delete.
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
