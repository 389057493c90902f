import { expect, test } from 'vitest';

import { matchingTags, splitAtTag } from './tag-completion.ts';

test.each([
  ['nginx:', { repository: 'nginx', tag: '' }],
  [' localhost:5000/a/b:1.2-x ', { repository: 'localhost:5000/a/b', tag: '1.2-x' }],
  ['example.com/app:5', { repository: 'example.com/app', tag: '5' }],
  ['nginx', undefined],
  ['localhost:', undefined],
  ['example.com:50', undefined],
  ['example.com:5000/app', undefined],
  ['nginx:1@sha256:ab', undefined],
])('splits %j', (image, expected) => {
  expect(splitAtTag(image)).toEqual(expected);
});

test('offers an exact match first, then prefixes and substrings in the order of the registry', () => {
  expect(matchingTags(['11.2', '1.3', '1.2.9', '1.2.1', '1.2'], '1.2')).toEqual([
    '1.2',
    '1.2.9',
    '1.2.1',
    '11.2',
  ]);
  expect(matchingTags('9 8 7 6 5 4 3'.split(' '), '')).toEqual('9 8 7 6 5 4'.split(' '));
});
