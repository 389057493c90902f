import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

import { shellQuote, shellQuoteIfNeeded } from './shell-quote.ts';

const WORDS = [
  '',
  'plain',
  'two words',
  "it's",
  "''",
  '$HOME',
  '`echo`',
  'a\\b',
  'a\nb',
  '"*"',
  '~',
  'a;b',
  'é',
];

test.each([shellQuote, shellQuoteIfNeeded])('sh reads back each word: %o', (quote) => {
  const output = execFileSync('sh', ['-c', `printf '%s\\0' ${WORDS.map(quote).join(' ')}`], {
    encoding: 'utf8',
  });
  expect(output.split('\0').slice(0, -1)).toEqual(WORDS);
});

test('only shellQuote quotes a plain argument', () => {
  expect(shellQuote('--image=nginx:1.27')).toBe("'--image=nginx:1.27'");
  expect(shellQuoteIfNeeded('--image=nginx:1.27')).toBe('--image=nginx:1.27');
});
