import { describe, expect, test } from 'vitest';

import { COMMANDS } from './commands.ts';
import { VARIANTS } from './explain.ts';
import { LANGUAGES } from './languages.ts';
import { fill, placeholdersOf } from './texts.ts';

const { en, fr } = LANGUAGES;
const parts = [
  'problems',
  'next',
  'effects',
  'lacks',
  'events',
  'details',
  'exitCodes',
  'labels',
  'notices',
  'terms',
] as const;
const all = parts.flatMap((part) =>
  Object.entries(en[part]).map(([key, text]) => ({
    key: `${part} ${key}`,
    text,
    other: (fr[part] as Readonly<Record<string, string>>)[key] ?? '',
  })),
);

/** Returns the reason code of a message key. */
function codeOf(key: string): string {
  return Object.entries(VARIANTS).find(([, keys]) => (keys as readonly string[]).includes(key))?.[0] ?? key;
}

test('both languages use the same placeholders', () => {
  const placeholders = (text: string): string => [...new Set(placeholdersOf(text))].sort().join();
  expect(
    all.filter(({ text, other }) => placeholders(text) !== placeholders(other)).map(({ key }) => key),
  ).toEqual([]);
});

test('no French text is left untranslated', () => {
  const same = all.filter(({ text, other }) => text === other && /\b(the|and|of|is|to|its)\b/.test(text));
  expect(same.map(({ key }) => key)).toEqual([]);
});

test('apostrophes are typographic, and French punctuation has its narrow space', () => {
  expect(all.filter(({ text, other }) => `${text}${other}`.includes("'")).map(({ key }) => key)).toEqual([]);
  expect(all.filter(({ other }) => / [;:!?»]|« /.test(other)).map(({ key }) => key)).toEqual([]);
});

test("each message has a next step that uses only the message's placeholders", () => {
  const steps: Readonly<Record<string, string>> = en.next;
  for (const [key, message] of Object.entries(en.problems)) {
    const step = steps[key] ?? steps[codeOf(key)];
    expect(step, key).toBeDefined();
    const available = new Set(['self', ...placeholdersOf(message)]);
    expect(
      placeholdersOf(step ?? '').filter((name) => !available.has(name)),
      key,
    ).toEqual([]);
  }
});

test('every step, command and variant belongs to an existing message', () => {
  const codes = new Set(Object.keys(en.problems).flatMap((key) => [key, codeOf(key)]));
  const named = [...Object.keys(en.next), ...Object.keys(COMMANDS), ...Object.keys(VARIANTS)];
  expect(named.filter((key) => !codes.has(key))).toEqual([]);
});

describe('fill', () => {
  test('inserts values literally', () => {
    expect(fill('{a} and {b}', { a: '$&', b: '{a}' })).toBe('$& and {a}');
  });
  test('returns undefined if a value is missing or empty', () => {
    expect(fill('{a} and {b}', { a: '1' })).toBeUndefined();
    expect(fill('{a} and {b}', { a: '1', b: '' })).toBeUndefined();
  });
});
