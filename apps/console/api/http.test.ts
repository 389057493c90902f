import { expect, test } from 'vitest';

import { operationUrl } from './call.ts';
import { apiUrl } from './http.ts';

test('encodes an array as repeated query parameters', () => {
  expect(apiUrl('/images', { node: ['a b', 'c'], unused: true, name: undefined })).toBe(
    '/api/v1/images?node=a+b&node=c&unused=true',
  );
});

test('escapes special characters in a download URL', () => {
  const query = { node: 'n', path: '/50% off & more.txt' };
  expect(operationUrl('downloadVolumeFile', { params: { volume: 'a/b' }, query })).toBe(
    '/api/v1/volumes/a%2Fb/file?node=n&path=%2F50%25+off+%26+more.txt',
  );
});
