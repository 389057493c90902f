import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { afterAll, expect, test } from 'vitest';

import type { NamedContext } from '../engine/api/build-api.ts';
import { toEngineRequest } from './engine-request.ts';

const scratch = mkdtempSync(join(tmpdir(), 'skep-engine-request-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const inputOf = (...chunks: string[]): Readable =>
  Readable.from(
    chunks.map((chunk) => Buffer.from(chunk)),
    { objectMode: false },
  );
const contentOf = async (source: NamedContext | undefined): Promise<unknown> =>
  source?.kind === 'archive' ? text(source.archive) : source;

test.each([[['aaabbmain']], [['a', 'aab', 'b', 'ma', 'in']]])(
  'splits the upload %j into its contexts',
  async (chunks) => {
    const contexts = [
      { name: 'a', sizeBytes: 3 },
      { name: 'base', url: 'docker-image://alpine' },
      { name: 'b', sizeBytes: 2 },
    ];
    const request = await toEngineRequest({ contexts }, inputOf(...chunks), scratch);
    const sources = [request.source, ...Object.values(request.contexts ?? {})];
    expect(await Promise.all(sources.map(contentOf))).toEqual([
      'main',
      'aaa',
      { kind: 'image', reference: 'alpine' },
      'bb',
    ]);
  },
);

test('rejects an upload that ends within a named context', async () => {
  await expect(
    toEngineRequest({ contexts: [{ name: 'a', sizeBytes: 5 }] }, inputOf('aa'), scratch),
  ).rejects.toThrow('the upload ended 3 bytes before the end of the context a');
});

test('creates no file after it has failed, when the caller removes the directory', async () => {
  for (let attempt = 0; attempt < 20; attempt++) {
    const directory = join(scratch, `attempt-${attempt}`);
    await toEngineRequest({ contexts: [{ name: 'a', sizeBytes: 5 }] }, inputOf('aa'), directory).catch(
      () => undefined,
    );
    expect(existsSync(join(directory, '0'))).toBe(true);
  }
});
