import fc from 'fast-check';
import { expect, test } from 'vitest';

import { shellQuoteIfNeeded } from './shell-quote.ts';
import { hasUnterminatedQuote, splitWords } from './split-words.ts';

test.each([
  ['', []],
  ['  a  b ', ['a', 'b']],
  [`sh -c "echo 'hi there'"`, ['sh', '-c', "echo 'hi there'"]],
  ["'it''s'", ['its']],
  ['a\\ b', ['a b']],
  [`'' x ""`, ['', 'x', '']],
  ['"a\\"b"', ['a"b']],
  ['"a\\nb" a\\tb \'a\\nb\' "\\d"', ['a\nb', 'a\tb', 'a\\nb', 'd']],
  ['echo $(date -u) `id -u`', ['echo', '$(date -u)', '`id -u`']],
  ["'open", ['open']],
])('splits %j', (text, words) => {
  expect(splitWords(text)).toEqual(words);
});

test('round-trips quoted words', () => {
  fc.assert(
    fc.property(fc.array(fc.string()), (words) => {
      const text = words.map(shellQuoteIfNeeded).join(' ');
      expect([splitWords(text), hasUnterminatedQuote(text)]).toEqual([words, false]);
    }),
  );
});

test.each(["'", 'a "b', '"a\\"', `"a" 'b`])('finds the unterminated quote in %j', (text) => {
  expect(hasUnterminatedQuote(text)).toBe(true);
});
