import { Readable } from 'node:stream';

import { StreamableFile } from '@nestjs/common';

import type { Page } from './list.ts';

/** Items per chunk. Serializing one chunk takes a few milliseconds. */
const PIECE = 250;

const nextTurn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

/** Serializes a page as `{"items":[...],"next":"...","rev":1}` in chunks, and yields to the event loop between them. */
export async function jsonPieces<T>(
  { items, ...rest }: Page<T> & { readonly rev: number },
  toText: (item: T) => string,
  turn: () => Promise<void> = nextTurn,
): Promise<Buffer[]> {
  const pieces = [Buffer.from('{"items":[')];
  for (let first = 0; first < items.length; first += PIECE) {
    if (first > 0) {
      await turn();
    }
    const text = items
      .slice(first, first + PIECE)
      .map(toText)
      .join();
    pieces.push(Buffer.from(first === 0 ? text : `,${text}`));
  }
  pieces.push(Buffer.from(`],${JSON.stringify(rest).slice(1)}`));
  return pieces;
}

/** Returns the response for a page of a list, without blocking the event loop. */
export async function listAnswer<T>(
  page: Page<T> & { readonly rev: number },
  toText: (item: T) => string,
): Promise<StreamableFile> {
  return new JsonList(await jsonPieces(page, toText));
}

/** A response that consists of the result of {@link jsonChunks}. */
export class JsonList extends StreamableFile {
  readonly #pieces: readonly Buffer[];

  constructor(pieces: readonly Buffer[]) {
    const length = pieces.reduce((size, piece) => size + piece.byteLength, 0);
    super(Readable.from(pieces), { type: 'application/json; charset=utf-8', length });
    this.#pieces = pieces;
  }

  /** Returns the list with each item transformed. It yields to the event loop between chunks. */
  async mapItems(map: (item: unknown) => unknown): Promise<JsonList> {
    const mapped: Buffer[] = [];
    for (const [index, piece] of this.#pieces.slice(1, -1).entries()) {
      const separator = index === 0 ? '' : ',';
      const items = JSON.parse(`[${piece.toString('utf8', separator.length)}]`) as unknown[];
      mapped.push(Buffer.from(separator + JSON.stringify(items.map((item) => map(item))).slice(1, -1)));
      await nextTurn();
    }
    return new JsonList([...this.#pieces.slice(0, 1), ...mapped, ...this.#pieces.slice(-1)]);
  }
}
