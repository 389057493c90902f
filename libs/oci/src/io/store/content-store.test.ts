import { createHash } from 'node:crypto';
import { readdirSync, truncateSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ContentStore } from './content-store.ts';

let root: string;
let store: ContentStore;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-content-'));
  store = await ContentStore.open(root);
});

afterEach(async () => {
  await rm(root, { recursive: true, force: true });
});

const CONTENT = Buffer.from('content of a layer');
const BLOB = {
  digest: `sha256:${createHash('sha256').update(CONTENT).digest('hex')}`,
  size: CONTENT.length,
};
const ingesting = (): string[] => readdirSync(join(root, 'ingest'));

function ingestTruncated(): Promise<void> {
  return store.ingest(BLOB, () => Promise.resolve(Readable.from([CONTENT.subarray(0, 5)])));
}

test('adopt replaces a blob that a power failure filled with zeros', async () => {
  for (const content of [Buffer.alloc(BLOB.size), CONTENT]) {
    writeFileSync(join(root, 'new'), content);
    await store.adopt(join(root, 'new'), BLOB);
  }
  expect(await store.verify(BLOB.digest)).toBe(true);
});

test('resumes an interrupted transfer at its offset', async () => {
  await expect(ingestTruncated()).rejects.toMatchObject({ code: 'unavailable' });
  const offsets: number[] = [];
  await store.ingest(BLOB, (offset) => {
    offsets.push(offset);
    return Promise.resolve(Readable.from([CONTENT.subarray(offset)]));
  });
  expect([offsets, await store.verify(BLOB.digest), ingesting()]).toEqual([[5], true, []]);
});

test('drops the partial data of an interrupted transfer', async () => {
  await expect(ingestTruncated()).rejects.toMatchObject({ code: 'unavailable' });
  expect(ingesting()).toHaveLength(1);
  store.dropPartial([BLOB.digest]);
  expect(ingesting()).toEqual([]);
});

test('does not drop the data of a transfer in progress', async () => {
  const stream = new PassThrough();
  stream.write(CONTENT.subarray(0, 5));
  const transfer = store.ingest(BLOB, () => Promise.resolve(stream));
  store.dropPartial([BLOB.digest]);
  stream.end(CONTENT.subarray(5));
  await transfer;
  expect([await store.verify(BLOB.digest), ingesting()]).toEqual([true, []]);
});

test('refetches a blob that a crash truncated', async () => {
  const fetch = (): Promise<void> => store.ingest(BLOB, () => Promise.resolve(Readable.from([CONTENT])));
  await fetch();
  truncateSync(store.blobPath(BLOB.digest), 5);
  await fetch();
  expect([await store.verify(BLOB.digest), ingesting()]).toEqual([true, []]);
});
