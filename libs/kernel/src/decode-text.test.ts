import { expect, test } from 'vitest';

import { decodeText, decodeTextLossy } from './decode-text.ts';

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', Buffer.from('a=é')],
  ['UTF-8 with a byte order mark', Buffer.from('\uFEFFa=é')],
  ['UTF-16LE', utf16('\uFEFFa=é')],
  ['UTF-16BE', utf16('\uFEFFa=é').swap16()],
])('decodes %s', (_, bytes) => {
  expect([decodeText(bytes, 'a.env'), decodeTextLossy(bytes)]).toEqual([{ ok: true, value: 'a=é' }, 'a=é']);
});

test.each([
  [Buffer.from('a=1\nb=é\n', 'latin1'), 'is not valid UTF-8 (line 2)'],
  [utf16('\uFEFFa=1').subarray(0, -1), 'is not valid UTF-16LE (line 1)'],
  [utf16('a=1'), 'contains NUL bytes, so it is binary or UTF-16 without a byte order mark'],
  [utf16('a=1').swap16(), 'contains NUL bytes, so it is binary or UTF-16 without a byte order mark'],
])('names the cause and the remedy for invalid file %#', (bytes, cause) => {
  expect(decodeText(bytes, 'a.env')).toMatchObject({
    error: { message: `a.env ${cause}; save it as UTF-8` },
  });
});

test('the lossy variant accepts invalid bytes', () => {
  expect(decodeTextLossy(Buffer.from('# é\r', 'latin1'))).toBe('# \uFFFD\r');
});
