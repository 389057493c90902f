import { expect, test } from 'vitest';

import { sanitize, sanitizeKeepingColors, sanitizeJson, sanitizeLine } from './sanitize.ts';

const ESCAPE = String.fromCharCode(27);
const EVIL = `${ESCAPE}]0;title${String.fromCharCode(7)}\u009b2J\u202eweb\rok\u007f`;

// oxlint-disable-next-line no-control-regex -- the test checks that they are absent
const CONTROL_CHARS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/;

test('escapes control characters', () => {
  expect(sanitize(EVIL)).toBe(String.raw`\u001b]0;title\u0007\u009b2J\u202eweb\u000dok\u007f`);
  expect(sanitize('two\r\nlines\tétoile 蜂')).toBe('two\nlines\tétoile 蜂');
  expect(sanitizeLine('a\nb')).toBe(String.raw`a\nb`);
});

test('escaped JSON parses to the same value', () => {
  const text = sanitizeJson({ name: EVIL });
  expect(text).not.toMatch(CONTROL_CHARS);
  expect(JSON.parse(text)).toEqual({ name: EVIL });
});

test('build output keeps only its color codes', () => {
  const red = `${ESCAPE}[31mred${ESCAPE}[0m`;
  expect(sanitizeKeepingColors(`${red}${ESCAPE}[2J`)).toBe(String.raw`${red}\u001b[2J`);
});
