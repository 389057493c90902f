import { expect, test } from 'vitest';

import { ReplayBuffer } from './replay-buffer.ts';

/** Reads from an offset to the end, in small steps. */
function rest(output: ReplayBuffer, offset: number): string {
  let text = '';
  for (;;) {
    const part = output.read(offset + text.length, 3);
    if (part.byteLength === 0) {
      return text;
    }
    text += Buffer.from(part).toString();
  }
}

test('replays the output from any retained offset', () => {
  const output = new ReplayBuffer(100);
  output.add(Buffer.from('hello '));
  output.add(Buffer.from('world'));
  output.acknowledge(6);
  expect(output.seek(6)).toBe(6);
  expect(rest(output, 6)).toBe('world');
  expect(output.seek(0)).toBe(0);
  expect(rest(output, 0)).toBe('hello world');
});

test('falls back to the oldest retained offset for an invalid or evicted one', () => {
  const output = new ReplayBuffer(5_000);
  for (let count = 0; count < 4; count += 1) {
    output.add(Buffer.alloc(4_000, String(count)));
    output.acknowledge(4_000);
  }
  const from = output.seek(0);
  expect(from).toBe(8_000);
  expect(output.read(from, 1)).toEqual(new Uint8Array(Buffer.from('2')));
  expect(output.seek(99_999)).toBe(from);
});

test('retains unacknowledged output, and stays full until it is acknowledged', () => {
  const output = new ReplayBuffer(8_000);
  output.add(Buffer.alloc(5_000));
  expect(output.isFull).toBe(false);
  output.add(Buffer.alloc(5_000));
  expect(output.isFull).toBe(true);
  expect(output.seek(0)).toBe(0);
  output.acknowledge(3_000);
  expect(output.isFull).toBe(false);
  output.acknowledge(99_999);
  expect(output.seek(10_000)).toBe(10_000);
});

test('does not evict output that a client is replaying', () => {
  const output = new ReplayBuffer(8_000);
  output.add(Buffer.alloc(5_000, 'a'));
  output.acknowledge(5_000);
  output.seek(0);
  output.add(Buffer.alloc(5_000, 'b'));
  expect(output.isFull).toBe(true);
  expect(output.read(0, 1)).toEqual(new Uint8Array(Buffer.from('a')));
});
