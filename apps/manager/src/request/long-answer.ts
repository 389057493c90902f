import { Readable } from 'node:stream';

import { StreamableFile } from '@nestjs/common';

import type { Page } from './list.ts';

/** Items that are made in one go: a few milliseconds. */
const PIECE = 250;

const nextTurn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

/**
 * A page as JSON, `{"items":[...],"next":"...","rev":1}`, made piece by piece of the texts of its items. What comes in between is
 * served between two pieces.
 */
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

/** The answer with a page of a list. A long one holds up nobody. */
export async function listAnswer<T>(
  page: Page<T> & { readonly rev: number },
  toText: (item: T) => string,
): Promise<StreamableFile> {
  return new JsonList(await jsonPieces(page, toText));
}

/** A response that consists of the result of {@link jsonPieces}. */
export class JsonList extends StreamableFile {
  readonly #pieces: readonly Buffer[];

  constructor(pieces: readonly Buffer[]) {
    const length = pieces.reduce((size, piece) => size + piece.byteLength, 0);
    super(Readable.from(pieces), { type: 'application/json; charset=utf-8', length });
    this.#pieces = pieces;
  }

  /** Returns the list with each item transformed. Other requests are served between two pieces. */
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
