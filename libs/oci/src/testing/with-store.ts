import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ImageStore } from '../io/store/image-store.ts';

export async function withStore<T>(work: (store: ImageStore) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'skep-store-'));
  const store = await ImageStore.open(directory);
  try {
    return await work(store);
  } finally {
    await store.close();
    await rm(directory, { recursive: true, force: true });
  }
}
