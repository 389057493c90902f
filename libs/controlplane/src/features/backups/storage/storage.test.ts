import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { BackupDestinationSpec, type BackupBucket } from '@skep/model';

import { TinyS3 } from '../../../testing/tiny-s3.ts';
import { isMetadataAddress } from '../../../transport/metadata-address.ts';
import type { BackupStorage } from '../backup-storage.ts';
import { openStorage } from './open-storage.ts';
import { S3Storage, bucketUrl } from './s3-storage.ts';

const WRITER = {
  nodeId: 'n1',
  hostname: 'manager-1',
  nowMs: () => Date.now(),
  sleep: () => Promise.resolve(),
};

const s3 = new TinyS3();
const dir = mkdtempSync(join(tmpdir(), 'skep-backups-'));
let bucket: BackupBucket;

beforeAll(async () => {
  bucket = await s3.start();
});

afterAll(() => {
  s3.stop();
  rmSync(dir, { recursive: true, force: true });
});

const directory = (path = dir): BackupStorage => openStorage({ type: 'folder', path }, WRITER);

describe.each([
  ['a folder', () => directory()],
  ['a bucket', () => openStorage(bucket, WRITER)],
])('%s', (_what, open) => {
  test('writes, reads, lists and removes files', async () => {
    const storage = open();
    const names = Array.from({ length: 8 }, (_, index) => `skep-a-${String(index)}`);
    await Promise.all(names.map((name) => storage.write(name, Buffer.from(`file ${name}`))));
    const files = await Promise.all(names.map((name) => storage.read(name)));
    expect(files.map((file) => Buffer.from(file).toString())).toEqual(names.map((name) => `file ${name}`));
    await storage.write('another', Buffer.alloc(300_000, 7));
    await storage.write('skep-a-0', Buffer.from('anew'));
    expect(Buffer.from(await storage.read('skep-a-0')).toString()).toBe('anew');
    expect(await storage.read('another')).toHaveLength(300_000);
    expect((await storage.list('skep-a-')).sort()).toEqual(names);
    await storage.remove('skep-a-3');
    await storage.remove('skep-a-3');
    expect(await storage.list('skep-a-')).toHaveLength(7);
    await expect(storage.read('skep-a-3')).rejects.toMatchObject({ code: 'not_found' });
  });
});

describe('directory storage', () => {
  test('explains a path that is missing or is not a directory', async () => {
    await expect(directory(join(dir, 'missing')).write('a', Buffer.from('a'))).rejects.toThrow(
      /^directory .*missing on manager-1 does not exist; create or mount it/,
    );
    writeFileSync(join(dir, 'file'), '');
    await expect(directory(join(dir, 'file')).list('')).rejects.toThrow(/is not a directory/);
  });

  test('removes the temporary file after a failure, and writes files with mode 0600', async () => {
    const path = join(dir, 'inner');
    mkdirSync(join(path, 'taken', 'by-a-folder'), { recursive: true });
    await expect(directory(path).write('taken', Buffer.from('a'))).rejects.toThrow();
    expect(readdirSync(path)).toEqual(['taken']);
    await directory(path).write('mine', Buffer.from('a'));
    expect(statSync(join(path, 'mine')).mode & 0o777).toBe(0o600);
    chmodSync(path, 0o700);
  });
});

describe('S3 errors', () => {
  const put = (change: Partial<BackupBucket>): Promise<void> =>
    openStorage({ ...bucket, ...change }, WRITER).write('a', Buffer.from('a'));

  test("include the server's message and a remedy", async () => {
    await expect(put({ secretAccessKey: 'wrong' })).rejects.toThrow(
      /^cannot write to bucket backups at .*: SignatureDoesNotMatch: No\. \(check the secret key\)$/,
    );
    await expect(put({ bucket: 'other' })).rejects.toThrow(/NoSuchBucket.*create the bucket/);
  });

  test('name the endpoint when the connection is closed', async () => {
    const silent = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const { port } = silent.address() as AddressInfo;
    try {
      await expect(put({ endpoint: `http://127.0.0.1:${String(port)}` })).rejects.toThrow(
        /^request to S3 endpoint .* failed: /,
      );
    } finally {
      silent.close();
    }
  });
});

describe('S3 retries', () => {
  function retrying(): { storage: BackupStorage; delays: number[] } {
    const delays: number[] = [];
    const nowMs = (): number => Date.now() + delays.length * 60_000;
    const sleep = (ms: number): Promise<void> => Promise.resolve(void delays.push(ms));
    s3.dates.length = 0;
    return { storage: openStorage(bucket, { ...WRITER, nowMs, sleep }), delays };
  }

  test('transient failures are retried with backoff, a new signature and Retry-After', async () => {
    const { storage, delays } = retrying();
    s3.faults.push({ status: 500 }, { status: 502 }, 'reset', { status: 504 });
    s3.faults.push({ status: 429, retryAfter: '20' }, { status: 503, retryAfter: '9999' });
    await storage.write('retried', Buffer.from('data'));
    expect(s3.objects.get('skep/retried')?.toString()).toBe('data');
    const shares = delays.slice(0, 4).map((ms, index) => ms / (500 * 2 ** index));
    expect(shares.filter((share) => share < 0.5 || share > 1)).toEqual([]);
    expect(new Set(shares).size).toBeGreaterThan(1);
    expect(delays.slice(4)).toEqual([20_000, 60_000]);
    expect(new Set(s3.dates).size).toBe(7);
  });

  test('end after 8 attempts, and a rejected request is not retried', async () => {
    const { storage } = retrying();
    s3.faults.push(...Array.from({ length: 8 }, () => ({ status: 503 })), { status: 403 });
    await expect(storage.read('a')).rejects.toMatchObject({ code: 'unavailable' });
    expect(s3.dates).toHaveLength(8);
    await expect(storage.read('a')).rejects.toThrow(/status 403/);
    expect(s3.dates).toHaveLength(9);
  });

  test('end with the last error when the signal aborts', async () => {
    s3.faults.push({ status: 503, retryAfter: '60' });
    const { sleep: _sleep, ...writer } = WRITER;
    const storage = openStorage(bucket, { ...writer, signal: AbortSignal.timeout(500) });
    await expect(storage.read('a')).rejects.toThrow(/status 503/);
  });
});

test('a bucket name with dots goes into the path', () => {
  const urlOf = (name: string): string =>
    bucketUrl(
      { ...bucket, endpoint: 'https://s3.example.com', isPathStyle: false, bucket: name },
      { key: 'a' },
    ).href;
  expect(urlOf('plain')).toBe('https://plain.s3.example.com/a');
  expect(urlOf('with.dots')).toBe('https://s3.example.com/with.dots/a');
});

test('trusts a self-signed server only with its CA certificate', async () => {
  const [key, cert] = [join(dir, 'key.pem'), join(dir, 'cert.pem')];
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  const name = ['-subj', '/CN=s3', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', ['req', '-x509', ...kind, ...name, '-keyout', key, '-out', cert], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const server = new TinyS3({ tls: { key: readFileSync(key), cert: readFileSync(cert) } });
  try {
    const secure = await server.start();
    await expect(openStorage(secure, WRITER).list('')).rejects.toThrow(/self-signed certificate/);
    const trusted = openStorage({ ...secure, caPem: readFileSync(cert, 'utf8') }, WRITER);
    await trusted.write('a', Buffer.from('b'));
    expect(await trusted.list('')).toEqual(['a']);
  } finally {
    server.stop();
  }
});

test('recognizes cloud metadata addresses', () => {
  const known = ['169.254.169.254', '[fd00:ec2::254]', '[::ffff:a9fe:a9fe]', 'fe80::1', '100.100.100.200'];
  expect(known.filter((address) => !isMetadataAddress(address))).toEqual([]);
  expect(['10.0.0.1', 's3.example.com', '[::1]', '127.0.0.1'].filter(isMetadataAddress)).toEqual([]);
});

test('accepts only an HTTP origin as the endpoint', () => {
  const reads = (endpoint: string): boolean =>
    BackupDestinationSpec.safeParse({ ...bucket, endpoint }).success;
  expect(reads('https://s3.example.com:9000')).toBe(true);
  expect(['s3.example.com', 'https://s3.example.com/x', 'https://a@b', 'file:///etc'].filter(reads)).toEqual(
    [],
  );
});

test.each([false, true])('warns only if a bucket keeps deleted files (%s)', async (isVersioned) => {
  const server = Object.assign(new TinyS3(), { isVersioned });
  const storage = new S3Storage(await server.start(), { nowMs: () => Date.now() });
  await storage.write('a', Buffer.from('a'));
  await storage.remove('a');
  server.stop();
  expect(storage.warnings()).toHaveLength(isVersioned ? 1 : 0);
});
