import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import { expect, test } from 'vitest';

import type { StateFeed } from './state-feed.ts';
import { StreamClient } from './stream-client.ts';

const TASKS = 20_000;
const FRAMES = TASKS / 2_000;

test('a large snapshot proceeds as the socket drains, at most two frames ahead', async () => {
  let built = 0;
  const rows = Array.from({ length: TASKS }, (_, index) => () => {
    built += 1;
    return { id: String(index) };
  });
  const feed = {
    rev: 7,
    snapshot: () => rows,
    subscribe: () => () => undefined,
  } as unknown as StateFeed;
  const waiting: (() => void)[] = [];
  let sent = 0;
  const socket = {
    bufferedAmount: 0,
    send: (_text: string, written?: () => void) => {
      sent += 1;
      waiting.push(written ?? (() => undefined));
    },
  };
  const snapshot = new StreamClient(socket, feed, ['tasks'], {
    isMasked: () => false,
    key: '',
  }).sendSnapshot();
  for (let done = 0; done < FRAMES; done += 1) {
    // Waits for event loop iterations, not for a timer.
    await yieldToEventLoop();
    await yieldToEventLoop();
    await yieldToEventLoop();
    expect(sent).toBe(Math.min(done + 2, FRAMES));
    expect(built).toBe(sent * 2_000);
    waiting.shift()?.();
  }
  await snapshot;
  expect(sent).toBe(FRAMES);
});
