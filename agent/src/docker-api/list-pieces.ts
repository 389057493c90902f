import { setImmediate as nextTurn } from 'node:timers/promises';

import { writeExactJson } from '@skep/docker-api';

/** Items that are converted in one go: a few milliseconds. */
const PIECE = 250;

/** A list as Docker writes it, made piece by piece. What comes in between is served between two pieces. */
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
