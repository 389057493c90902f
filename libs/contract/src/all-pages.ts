import { defined } from '@skep/kernel';

/** The manager's maximum page size. */
const PAGE_SIZE = 10_000;

interface Page<T> {
  readonly items: readonly T[];
  readonly next?: string | undefined;
}

/** Reads every page of a list: `allPages((query) => client.call('listNodes', { query }))`. */
export async function allPages<T>(
  read: (paging: { readonly limit: number; readonly cursor?: string }) => Promise<Page<T>>,
): Promise<readonly T[]> {
  const items: T[] = [];
  let cursor: string | undefined;
  do {
    const page = await read(defined({ limit: PAGE_SIZE, cursor }));
    page.items.forEach((item) => items.push(item));
    cursor = page.next;
  } while (cursor !== undefined);
  return items;
}
