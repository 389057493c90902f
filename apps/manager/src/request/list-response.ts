import { Readable } from 'node:stream';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import { StreamableFile } from '@nestjs/common';

import type { Page } from './list.ts';

/** Items per chunk. Serializing one chunk takes a few milliseconds. */
const CHUNK_ITEMS = 250;

/** Serializes a page as `{"items":[...],"next":"...","rev":1}` in chunks, and yields to the event loop between them. */
export async function jsonChunks<T>(
  { items, ...rest }: Page<T> & { readonly rev: number },
  toText: (item: T) => string,
  pause: () => Promise<void> = yieldToEventLoop,
): Promise<Buffer[]> {
  const chunks = [Buffer.from('{"items":[')];
  for (let first = 0; first < items.length; first += CHUNK_ITEMS) {
    if (first > 0) {
      await pause();
    }
    const text = items
      .slice(first, first + CHUNK_ITEMS)
      .map(toText)
      .join();
    chunks.push(Buffer.from(first === 0 ? text : `,${text}`));
  }
  chunks.push(Buffer.from(`],${JSON.stringify(rest).slice(1)}`));
  return chunks;
}

/** Returns the response for a page of a list, without blocking the event loop. */
export async function listResponse<T>(
  page: Page<T> & { readonly rev: number },
  toText: (item: T) => string,
): Promise<StreamableFile> {
  return new JsonList(await jsonChunks(page, toText));
}

/** A response that consists of the result of {@link jsonChunks}. */
export class JsonList extends StreamableFile {
  readonly #chunks: readonly Buffer[];

  constructor(chunks: readonly Buffer[]) {
    const length = chunks.reduce((size, chunk) => size + chunk.byteLength, 0);
    super(Readable.from(chunks), { type: 'application/json; charset=utf-8', length });
    this.#chunks = chunks;
  }

  /** Returns the list with each item transformed. It yields to the event loop between chunks. */
  async mapItems(map: (item: unknown) => unknown): Promise<JsonList> {
    const mapped: Buffer[] = [];
    for (const [index, chunk] of this.#chunks.slice(1, -1).entries()) {
      const separator = index === 0 ? '' : ',';
      const items = JSON.parse(`[${chunk.toString('utf8', separator.length)}]`) as unknown[];
      mapped.push(Buffer.from(separator + JSON.stringify(items.map((item) => map(item))).slice(1, -1)));
      await yieldToEventLoop();
    }
    return new JsonList([...this.#chunks.slice(0, 1), ...mapped, ...this.#chunks.slice(-1)]);
  }
}
