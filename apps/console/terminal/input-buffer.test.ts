import { expect, test } from 'vitest';

import { InputBuffer } from './input-buffer.ts';

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (parts: readonly Uint8Array[]) => parts.map((part) => new TextDecoder().decode(part)).join('');

test('resends only the input after the received offset', () => {
  const input = new InputBuffer();
  input.add(bytes('abc'));
  input.add(bytes('def'));
  expect(text(input.after(4))).toBe('ef');
  input.add(bytes('g'));
  expect(text(input.after(4))).toBe('efg');
  expect(text(input.after(7))).toBe('');
});

test('continues at the offset of a previous window', () => {
  const input = new InputBuffer();
  input.add(bytes('x'));
  input.beginAt(100);
  expect(text(input.after(100))).toBe('x');
  expect(text(input.after(101))).toBe('');
});
