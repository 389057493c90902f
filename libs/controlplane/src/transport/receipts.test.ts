import { expect, test } from 'vitest';

import { HIGH_WATER_BYTES } from './channel.ts';
import { RECEIVE_WINDOW_BYTES } from './channel-protocol.ts';
import { RECEIPT_BYTES, Receipts } from './receipts.ts';

test('acknowledges small frames in batches without losing bytes', () => {
  const told: number[] = [];
  const receipts = new Receipts((bytes) => told.push(bytes));
  for (let index = 0; index < 1000; index += 1) {
    receipts.add(1024);
  }
  expect(told).toEqual([RECEIPT_BYTES, RECEIPT_BYTES, RECEIPT_BYTES]);
  receipts.add(10 * RECEIPT_BYTES);
  expect(told.reduce((sum, bytes) => sum + bytes, 0)).toBe(1000 * 1024 + 10 * RECEIPT_BYTES);
});

test('unacknowledged bytes stay below the resume threshold of both sides', () => {
  expect(RECEIPT_BYTES).toBeLessThan(Math.min(HIGH_WATER_BYTES, RECEIVE_WINDOW_BYTES) / 2);
});
