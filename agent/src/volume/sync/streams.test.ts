import { Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { producedStream, sendProduced } from './streams.ts';

test('a send fails if the receiver disconnects between the last produced byte and its delivery', async () => {
  const stalled = new Writable({ write: () => undefined });
  const stream = producedStream(async (output) => {
    output.write(Buffer.alloc(1024 ** 2));
    await setImmediate();
    output.write('end');
  });
  const sending = sendProduced(stream, stalled, new AbortController().signal);
  await expect.poll(() => stream.readableLength).toBe(3);
  await setImmediate();
  stalled.destroy();
  await expect(sending).rejects.toMatchObject({ code: 'unavailable' });
});
