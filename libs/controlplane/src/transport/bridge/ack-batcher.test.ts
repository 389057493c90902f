import { expect, test } from 'vitest';

import { HIGH_WATER_BYTES } from '../channel.ts';
import { ACK_BYTES, AckBatcher } from './ack-batcher.ts';
import { RECEIVE_WINDOW_BYTES } from './channel-protocol.ts';
import { NARROW_WINDOW_BYTES, SENT_ACK_BYTES } from './send-window.ts';

test('acknowledges small frames in batches without losing bytes', () => {
  const acked: number[] = [];
  const acks = new AckBatcher((bytes) => acked.push(bytes));
  for (let index = 0; index < 1000; index += 1) {
    acks.add(1024);
  }
  expect(acked).toEqual([ACK_BYTES, ACK_BYTES, ACK_BYTES]);
  acks.add(10 * ACK_BYTES);
  expect(acked.reduce((sum, bytes) => sum + bytes, 0)).toBe(1000 * 1024 + 10 * ACK_BYTES);
});

test('unacknowledged bytes stay below the resume threshold of both sides', () => {
  expect(ACK_BYTES).toBeLessThan(RECEIVE_WINDOW_BYTES / 2);
  expect(SENT_ACK_BYTES).toBeLessThan(Math.min(HIGH_WATER_BYTES, NARROW_WINDOW_BYTES) / 2);
});
