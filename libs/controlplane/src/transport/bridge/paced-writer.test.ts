import { expect, test } from 'vitest';

import { PacedWriter, WRITE_BYTES_MAX } from './paced-writer.ts';

/** Writes ten frames, of which two reach the limit. The first byte of each is its number. */
function burst() {
  const socket = { received: [] as unknown[], callbacks: [] as (() => void)[], writtenBytes: 0 };
  const send = (frame: Uint8Array, onDone: () => void): void => {
    socket.received.push(frame[0]);
    socket.callbacks.push(onDone);
  };
  const writer = new PacedWriter({ send }, (bytes) => (socket.writtenBytes += bytes));
  const numbers = Array.from({ length: 10 }, (_, number) => number);
  numbers.forEach((number) => writer.write(new Uint8Array(WRITE_BYTES_MAX / 2).fill(number)));
  return { socket, writer, numbers };
}

test('passes a burst to the socket in order, as fast as it is written', () => {
  const { socket, writer, numbers } = burst();
  expect(writer.unwrittenBytes).toBe(5 * WRITE_BYTES_MAX);
  while (socket.callbacks.length > 0) {
    expect(socket.callbacks.length).toBeLessThanOrEqual(2);
    socket.callbacks.shift()!();
  }
  expect([socket.received, socket.writtenBytes, writer.unwrittenBytes]).toEqual([
    numbers,
    5 * WRITE_BYTES_MAX,
    0,
  ]);
});

test('a flush passes on the rest at once', () => {
  const { socket, writer, numbers } = burst();
  writer.flush();
  expect(socket.received).toEqual(numbers);
});
