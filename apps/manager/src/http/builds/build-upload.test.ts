import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { expect, test } from 'vitest';

import { BUILD_OPTIONS_BYTES_MAX } from '@skep/contract';

import { readBuildOptions, readUpload } from './build-upload.ts';

const bodyOf = (...chunks: string[]): Readable =>
  Readable.from(
    chunks.map((chunk) => Buffer.from(chunk)),
    { objectMode: false },
  );

test('separates the options from the archive', async () => {
  const body = bodyOf('{"tags":', '["a"]}\nta', 'r\nmore');
  expect(await readBuildOptions(body)).toEqual({ tags: ['a'] });
  expect(await text(readUpload(body))).toBe('tar\nmore');
});

test.each([
  ['a bare archive', 'Dockerfile\0\0\0', 'must start with one line of JSON'],
  ['an unknown option', '{"ssh":"default"}\n', 'unknown key "ssh"'],
  ['a context that names a path', '{"contexts":[{"name":"a","path":"/etc"}]}\n', 'contexts[0]'],
  ['an endless line', ' '.repeat(BUILD_OPTIONS_BYTES_MAX + 1), 'are larger than'],
])('rejects %s', async (_name, body, message) => {
  await expect(readBuildOptions(bodyOf(body))).rejects.toThrow(message);
});

test('stops an upload at its limit', async () => {
  await expect(text(readUpload(bodyOf('12345', '6'), 5))).rejects.toMatchObject({ code: 'too_large' });
});
