import { isDeepEqual } from '@skep/kernel/deep-equal';
import { isRecord } from '@skep/kernel/json';

interface Page<T> {
  readonly items: readonly T[];
  readonly next?: string | undefined;
  /** The nodes that did not respond. */
  readonly missing?: readonly unknown[];
}

/** These lists can have millions of items, so callers page through them. */
const HISTORY_LIST = /^list(Audit|Events)$/;

const isPage = (body: unknown): body is Page<unknown> => isRecord(body) && Array.isArray(body['items']);

/**
 * Sends a request. For a list without `limit` and `cursor`, it follows `next` and merges the pages, so that no caller
 * mistakes the first page for the complete list. `rev` is that of the first page.
 */
export async function followPages(
  operation: string,
  query: Readonly<Record<string, unknown>>,
  send: (paging: { readonly cursor?: string }) => Promise<unknown>,
): Promise<unknown> {
  let body = await send({});
  if (
    !operation.startsWith('list') ||
    HISTORY_LIST.test(operation) ||
    (query['limit'] ?? query['cursor']) !== undefined
  ) {
    return body;
  }
  while (isPage(body) && body.next !== undefined) {
    const page = await send({ cursor: body.next });
    if (!isPage(page) || page.next === body.next) {
      throw new Error(`invalid response from the manager: ${operation} did not return the next page`);
    }
    body = mergePages(body, page);
  }
  return body;
}

function mergePages(first: Page<unknown>, { items, next, missing = [] }: Page<unknown>): Page<unknown> {
  const known = first.missing ?? [];
  const added = missing.filter((node) => !known.some((other) => isDeepEqual(node, other)));
  return {
    ...first,
    items: [...first.items, ...items],
    next,
    ...(added.length === 0 ? {} : { missing: [...known, ...added] }),
  };
}
