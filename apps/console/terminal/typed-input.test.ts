import { expect, test } from 'vitest';

import { TypedInput } from './typed-input.ts';

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (parts: readonly Uint8Array[]) => parts.map((part) => new TextDecoder().decode(part)).join('');

test('resends only the input after the received offset', () => {
  const typed = new TypedInput();
  typed.add(bytes('abc'));
  typed.add(bytes('def'));
  expect(text(typed.after(4))).toBe('ef');
  typed.add(bytes('g'));
  expect(text(typed.after(4))).toBe('efg');
  expect(text(typed.after(7))).toBe('');
});

test('continues at the offset of a previous window', () => {
  const typed = new TypedInput();
  typed.add(bytes('x'));
  typed.beginAt(100);
  expect(text(typed.after(100))).toBe('x');
  expect(text(typed.after(101))).toBe('');
});
