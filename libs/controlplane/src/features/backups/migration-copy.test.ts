import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

import { formatUnlockKey } from '../../consensus/autolock/unlock-key.ts';
import { encryptBackup, openBackup } from './format/backup-file.ts';
import { MigrationCopy } from './migration-copy.ts';

const directory = mkdtempSync(join(tmpdir(), 'skep-copy-'));
afterAll(() => rmSync(directory, { recursive: true }));

test('the passphrase of the copy is on disk only while autolock is off', async () => {
  const copy = new MigrationCopy(directory);
  const passphrasePath = join(directory, 'before-migration.passphrase');
  const open = async (passphrase: string) =>
    Buffer.from((await openBackup(readFileSync(copy.path), passphrase)).data).toString();
  const key = new Uint8Array(32).fill(1);
  await copy.rekey(undefined, key);
  expect(existsSync(copy.path)).toBe(false);

  await copy.write(undefined, (passphrase) =>
    encryptBackup(Buffer.from('state'), { clusterId: 'c', logIndex: 1, createdAtMs: 1 }, passphrase),
  );
  await copy.rekey(undefined, key);
  // As after a crash before the data key was wrapped.
  await copy.rekey(undefined, key);
  expect(existsSync(passphrasePath)).toBe(false);
  expect(await open(formatUnlockKey(key))).toBe('state');

  await copy.rekey(key, undefined);
  expect(await open(readFileSync(passphrasePath, 'utf8'))).toBe('state');
}, 30_000);

test('a failed write is reported so that it is retried, and a damaged copy does not hold up autolock', async () => {
  const copy = new MigrationCopy(directory);
  const passphrasePath = join(directory, 'before-migration.passphrase');
  const key = new Uint8Array(32).fill(2);
  await copy.write(undefined, (passphrase) =>
    encryptBackup(Buffer.from('state'), { clusterId: 'c', logIndex: 1, createdAtMs: 1 }, passphrase),
  );
  mkdirSync(`${copy.path}.tmp`);
  await expect(copy.rekey(undefined, key)).rejects.toThrow('EISDIR');
  expect(existsSync(passphrasePath)).toBe(true);

  writeFileSync(copy.path, 'damaged');
  await copy.rekey(undefined, key);
  expect(existsSync(passphrasePath)).toBe(false);
}, 30_000);
