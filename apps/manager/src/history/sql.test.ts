import { expect, test } from 'vitest';

import { json, sql } from './sql.ts';

test('passes values as bind parameters and replaces NUL', () => {
  expect(sql`SELECT ${"'; --"}, ${'a\0b'}, ${3}, ${null}`).toEqual({
    text: 'SELECT $1, $2, $3, $4',
    values: ["'; --", 'a\ufffdb', 3, null],
  });
});

test.each([
  ['NUL', 'a\0', 'a\ufffd'],
  ['NUL after a backslash', '\\\0', '\\\ufffd'],
  ['each half of a pair', '\udc1d \ud83d', '\ufffd \ufffd'],
])('json replaces %s', (_, text, expected) => {
  expect(JSON.parse(json({ [text]: [text] }))).toEqual({ [expected]: [expected] });
});

test.each([String.raw`\u0000`, String.raw`\\ud83d`, '🐝', '\u0001\n"'])('json preserves %j', (text) => {
  expect(JSON.parse(json([text]))).toEqual([text]);
});
