import { setImmediate as nextTurn } from 'node:timers/promises';

import { writeExactJson } from '@skep/docker-api';

/** One batch takes a few milliseconds to encode. */
const BATCH_SIZE = 250;

/** Encodes a JSON array as Docker does, in batches. It yields to the event loop between batches. */
export async function encodeJsonList<T>(
  items: readonly T[],
  toJson: (item: T) => unknown,
  yieldToEventLoop: () => Promise<unknown> = nextTurn,
): Promise<Buffer[]> {
  const chunks = [Buffer.from('[')];
  for (let first = 0; first < items.length; first += BATCH_SIZE) {
    if (first > 0) {
      await yieldToEventLoop();
    }
    const text = writeExactJson(items.slice(first, first + BATCH_SIZE).map((item) => toJson(item)));
    chunks.push(Buffer.from(`${first === 0 ? '' : ','}${text.slice(1, -1)}`));
  }
  chunks.push(Buffer.from(']\n'));
  return chunks;
}
