import { setImmediate as nextTurn } from 'node:timers/promises';

import { writeExactJson } from '@skep/docker-api';

/** One batch takes a few milliseconds to encode. */
const PIECE = 250;

/** Encodes a JSON array as Docker does, in batches. It yields to the event loop between batches. */
export async function listPieces<T>(
  items: readonly T[],
  toJson: (item: T) => unknown,
  turn: () => Promise<unknown> = nextTurn,
): Promise<Buffer[]> {
  const pieces = [Buffer.from('[')];
  for (let first = 0; first < items.length; first += PIECE) {
    if (first > 0) {
      await turn();
    }
    const text = writeExactJson(items.slice(first, first + PIECE).map((item) => toJson(item)));
    pieces.push(Buffer.from(`${first === 0 ? '' : ','}${text.slice(1, -1)}`));
  }
  pieces.push(Buffer.from(']\n'));
  return pieces;
}
