import { createHash, randomBytes } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';

import { expect, test } from 'vitest';

import { openBackup, encryptBackup } from './backup-file.ts';
import { encodeHistoryFrame } from './history-frame.ts';

const PASSPHRASE = 'correct horse battery';
const metadata = { clusterId: 'c1', logIndex: 42, createdAtMs: 7 };
const state = new Uint8Array(Buffer.from('state '.repeat(1000)));

test('decrypts a backup with its passphrase and returns its header', async () => {
  const file = await encryptBackup(state, metadata, PASSPHRASE);
  const { header, data } = await openBackup(file, PASSPHRASE);
  expect(header).toMatchObject(metadata);
  expect(Buffer.from(data).equals(Buffer.from(state))).toBe(true);
  expect(file.includes('state state')).toBe(false);
});

test('includes the history in a form that versions without history support skip', async () => {
  const history = randomBytes(5_000_000);
  const file = await encryptBackup(state, { ...metadata, history }, PASSPHRASE);
  const opened = await openBackup(file, PASSPHRASE);
  expect(Buffer.from(opened.data).equals(state)).toBe(true);
  expect(history.equals(opened.history ?? new Uint8Array())).toBe(true);
  expect(await openBackup(await encryptBackup(state, metadata, PASSPHRASE), PASSPHRASE)).not.toHaveProperty(
    'history',
  );

  const packed = Buffer.concat([zstdCompressSync(state), encodeHistoryFrame(history)]);
  expect(zstdDecompressSync(packed).equals(state)).toBe(true);
});

test('distinguishes a wrong passphrase from corruption', async () => {
  const file = await encryptBackup(state, metadata, PASSPHRASE);
  await expect(openBackup(file, 'another passphrase')).rejects.toThrow(/passphrase: incorrect passphrase/);
  for (const at of [12, 40, Math.floor(file.length / 2), file.length - 1]) {
    const damaged = Buffer.from(file);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    await expect(openBackup(damaged, PASSPHRASE), `byte ${String(at)}`).rejects.toThrow(/damaged/);
  }
  await expect(openBackup(file.subarray(0, file.length - 100), PASSPHRASE)).rejects.toThrow(/damaged/);
  await expect(openBackup(file.subarray(0, 11), PASSPHRASE)).rejects.toThrow(/damaged/);
});

test('rejects a file that is not a backup, or that has a newer format', async () => {
  await expect(openBackup(Buffer.from('something else entirely'), PASSPHRASE)).rejects.toThrow(
    /not a cluster backup/,
  );
  const file = await encryptBackup(state, metadata, PASSPHRASE);
  const newer = Buffer.from(file.subarray(0, file.length - 32));
  newer.write('"version":9', newer.indexOf('"version":1'));
  const summed = Buffer.concat([newer, createHash('sha256').update(newer).digest()]);
  await expect(openBackup(summed, PASSPHRASE)).rejects.toThrow(/format 9/);
});

test('rejects a short passphrase', async () => {
  await expect(encryptBackup(state, metadata, 'short')).rejects.toThrow(/at least 12 characters/);
});
