import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

import type { BackupBucket } from '@skep/model';

import { serveS3 } from '../../../testing/rclone-s3.ts';
import { S3Storage } from './s3-storage.ts';

const directory = mkdtempSync(join(tmpdir(), 'skep-s3-'));
afterAll(() => {
  rmSync(directory, { recursive: true });
});

const open = (bucket: BackupBucket): S3Storage => new S3Storage(bucket, { nowMs: () => Date.now() });

test('writes, replaces, reads and removes files on a real server', async () => {
  const storage = open({ ...(await serveS3(directory)).bucket, prefix: 'a/b/' });
  const [name, file] = ['skep-c1-volume~data~1.pack', randomBytes(17_000_000)];
  expect(await storage.list('skep-')).toEqual([]);
  await storage.write(name, Buffer.from('first'));
  await storage.write(name, file);
  expect(file.equals(await storage.read(name))).toBe(true);
  expect(await storage.list('skep-c1-volume~')).toEqual([name]);
  expect(await storage.list('skep-c2-')).toEqual([]);
  await storage.remove(name);
  await storage.remove(name);
  await expect(storage.read(name)).rejects.toMatchObject({ code: 'not_found' });
});

test('lists several pages', async () => {
  const names = Array.from({ length: 2500 }, (_, index) => `skep-c1-volume~data~${String(index)}`);
  mkdirSync(join(directory, 'backups/many'), { recursive: true });
  names.forEach((name) => writeFileSync(join(directory, 'backups/many', name), ''));
  const storage = open({ ...(await serveS3(directory)).bucket, prefix: 'many/' });
  expect((await storage.list('skep-')).sort()).toEqual(names.sort());
});

test('names the setting that the server rejects', async () => {
  const { bucket } = await serveS3(directory);
  await expect(open({ ...bucket, secretAccessKey: 'wrong' }).list('')).rejects.toThrow(
    'check the secret key',
  );
  await expect(open({ ...bucket, accessKeyId: 'wrong' }).list('')).rejects.toThrow('check the access key');
  await expect(open({ ...bucket, bucket: 'wrong' }).read('file')).rejects.toThrow('create the bucket');
});
