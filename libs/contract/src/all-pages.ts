import { defined } from '@skep/kernel';

/** Objects per page; the manager's own limit. */
const PAGE_SIZE = 10_000;

interface Page<T> {
  readonly items: readonly T[];
  readonly next?: string | undefined;
}

/** Everything on a list, however many pages it has: `allPages((query) => client.call('listNodes', { query }))`. */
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
