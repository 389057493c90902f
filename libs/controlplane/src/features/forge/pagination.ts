import { z } from 'zod';

import type { JsonResponse } from '../../transport/json-request.ts';
import type { ForgeApi } from './forge-api.ts';
import { numberHeader } from './rate-limit.ts';

const PAGE_SIZE = 100;
const PASSES_MAX = 4;
/** GitLab filters comments after pagination, so a few consecutive pages may be empty. */
const EMPTY_PAGES_MAX = 10;

export interface ListOptions<T> {
  readonly path: string;
  readonly item: z.ZodType<T>;
  readonly keyOf: (item: T) => number;
  readonly itemsMax: number;
  /** The plural name of the items, for error messages. */
  readonly noun: string;
  /** Whether the server chooses the page size, as Gitea does. A short page is then not always the last. */
  readonly isSizeCapped: boolean;
}

interface Page<T> {
  readonly items: readonly T[];
  readonly etag: string | undefined;
  readonly hasNext: boolean;
  readonly total: number | undefined;
}

const announcesNext = (headers: JsonResponse['headers']): boolean =>
  /rel="?next\b/.test(String(headers['link'])) || numberHeader(headers, 'x-next-page') !== undefined;

/**
 * Reads all pages of a list, with conditional requests. It builds the URL of each page itself, because a link may name
 * another origin, which must not receive the token.
 */
export class PagedList<T> {
  readonly #api: ForgeApi;
  readonly #options: ListOptions<T>;
  readonly #cache = new Map<number, Page<T>>();

  constructor(api: ForgeApi, options: ListOptions<T>) {
    this.#api = api;
    this.#options = options;
  }

  /**
   * Returns the complete list, or throws. An item that is removed between two requests shifts the later ones, and hides
   * one of them. So a list of several pages is read until two passes agree.
   */
  async read(): Promise<T[]> {
    let previous: ReadonlyMap<number, T> | undefined;
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const { items, pages, total } = await this.#readOnce();
      const isStable =
        pages === 1 || (previous?.size === items.size && [...previous.keys()].every((key) => items.has(key)));
      if (isStable && items.size >= (total ?? 0)) {
        return [...items.values()];
      }
      previous = items;
    }
    throw this.#incomplete();
  }

  async #readOnce(): Promise<{ items: Map<number, T>; pages: number; total: number | undefined }> {
    const { keyOf, itemsMax, noun } = this.#options;
    const items = new Map<number, T>();
    let emptyPages = 0;
    for (let number = 1; emptyPages < EMPTY_PAGES_MAX; number++) {
      const page = await this.#readPage(number);
      const sizeBefore = items.size;
      for (const item of page.items) {
        items.set(keyOf(item), item);
      }
      if (Math.max(items.size, page.total ?? 0) > itemsMax) {
        throw this.#api.error(
          'too_large',
          `list ${noun}`,
          `there are more than ${String(itemsMax)}, which is the limit`,
        );
      }
      const hasGrown = items.size > sizeBefore;
      if (!page.hasNext && !(hasGrown && this.#mayContinue(page, items.size))) {
        return { items, pages: number, total: page.total };
      }
      emptyPages = hasGrown ? 0 : emptyPages + 1;
    }
    throw this.#incomplete();
  }

  /** A missing link is no proof: a proxy may remove it, and a full page keeps its ETag when a page is added after it. */
  #mayContinue({ items, total }: Page<T>, count: number): boolean {
    return total === undefined ? this.#options.isSizeCapped || items.length >= PAGE_SIZE : count < total;
  }

  async #readPage(number: number): Promise<Page<T>> {
    const { path, item, noun, isSizeCapped } = this.#options;
    const query = `${isSizeCapped ? 'limit' : 'per_page'}=${String(PAGE_SIZE)}&page=${String(number)}`;
    const cached = this.#cache.get(number);
    const response = await this.#api.send(`${path}${path.includes('?') ? '&' : '?'}${query}`, {
      headers: cached?.etag === undefined ? {} : { 'if-none-match': cached.etag },
    });
    const { status, headers } = response;
    const total = numberHeader(headers, 'x-total-count');
    if (status === 304 && cached !== undefined) {
      return { ...cached, hasNext: cached.hasNext || announcesNext(headers), total };
    }
    const items = this.#api.parse(z.array(item), response, `list ${noun}`);
    const page = { items, etag: headers.etag, hasNext: announcesNext(headers), total };
    this.#cache.set(number, page);
    return page;
  }

  #incomplete(): Error {
    const reason = 'the list is incomplete or changed during pagination; retry later';
    return this.#api.error('unavailable', `list ${this.#options.noun}`, reason);
  }
}
