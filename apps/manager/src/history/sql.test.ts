import { expect, test } from 'vitest';

import { json, sql } from './sql.ts';

test('values travel apart from their statement, without NUL', () => {
  expect(sql`SELECT ${"'; --"}, ${'a\0b'}, ${3}, ${null}`).toEqual({
    text: 'SELECT $1, $2, $3, $4',
    values: ["'; --", 'a\ufffdb', 3, null],
  });
});

test.each([
  ['NUL', 'a\0', 'a\ufffd'],
  ['NUL after a backslash', '\\\0', '\\\ufffd'],
  ['each half of a pair', '\udc1d \ud83d', '\ufffd \ufffd'],
])('JSON has another character for %s', (_, text, kept) => {
  expect(JSON.parse(json({ [text]: [text] }))).toEqual({ [kept]: [kept] });
});

test.each([String.raw`\u0000`, String.raw`\\ud83d`, '🐝', '\u0001\n"'])('JSON keeps %j', (text) => {
  expect(JSON.parse(json([text]))).toEqual([text]);
});
