import { expect, test } from 'vitest';

import { HIGH_WATER_BYTES } from '../channel.ts';
import { AckBatcher } from './ack-batcher.ts';
import { NARROW_WINDOW_BYTES, SENT_ACK_BYTES, SHARED_BYTES_MAX, SendWindow } from './send-window.ts';

const FRAME_BYTES = 5000;

/** Opens channels, each of which sends until it must wait. */
function fill(count: number) {
  const shared = { unsentBytes: 0 };
  const windows = Array.from({ length: count }, () => new SendWindow(shared));
  for (const window of windows) {
    while (window.add(FRAME_BYTES)) {
      // The peer reads nothing.
    }
  }
  return { shared, windows };
}

test('a single channel has the wide window', () => {
  expect(fill(1).shared.unsentBytes).toBeGreaterThan(HIGH_WATER_BYTES);
});

test.each([50, 500])('%i channels share the budget, and a narrow window each', (count) => {
  expect(fill(count).shared.unsentBytes).toBeLessThan(
    SHARED_BYTES_MAX + count * (NARROW_WINDOW_BYTES + FRAME_BYTES),
  );
});

test('a channel whose peer reads continues once, while all others are stuck', () => {
  const window = fill(500).windows.at(-1)!;
  let drains = 0;
  const acks = new AckBatcher((bytes) => (drains += Number(window.remove(bytes))), SENT_ACK_BYTES);
  for (let frames = window.unsentBytes / FRAME_BYTES; frames > 0; frames -= 1) {
    acks.add(FRAME_BYTES);
  }
  expect([drains, window.add(FRAME_BYTES)]).toEqual([1, true]);
});
