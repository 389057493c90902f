import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { connectionAttempts } from '../postgres-url.ts';
import { keepVerifiedTls } from './verified-tls.ts';

const URL = 'postgresql://skep:pw@db.example/skep?sslmode=';

function raftDirWith(...names: string[]): string {
  const directory = mkdtempSync(join(tmpdir(), 'skep-tls-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  names.forEach((name) => mkdirSync(join(directory, name)));
  return directory;
}

async function isVerified(url: string, raftDir: string): Promise<boolean> {
  const attempts = connectionAttempts((await keepVerifiedTls(url, raftDir, { warn: vi.fn() })) ?? '');
  return attempts.every(({ ssl }) => typeof ssl === 'object' && ssl.rejectUnauthorized === true);
}

test.each(['prefer', 'require'])('sslmode=%s keeps verifying with the data of 0.2.0', async (mode) => {
  const raftDir = raftDirWith('wal');
  expect(await isVerified(URL + mode, raftDir)).toBe(true);
  mkdirSync(join(raftDir, 'usage'));
  expect(await isVerified(URL + mode, raftDir)).toBe(true);
  expect(await isVerified(URL.replace(':pw', ':new') + mode, raftDir)).toBe(true);
  expect(await isVerified(`${URL}no-verify`, raftDir)).toBe(false);
  expect(await isVerified(URL.replace('db.', 'other.') + mode, raftDir)).toBe(false);
});

test('sslmode=verify-ca keeps verifying the host name with the data of 0.2.0', async () => {
  const url = `${URL}verify-ca&sslrootcert=${import.meta.filename}`;
  const kept = await keepVerifiedTls(url, raftDirWith('wal'), { warn: vi.fn() });
  expect(connectionAttempts(url)[0]?.ssl).toHaveProperty('checkServerIdentity');
  expect(connectionAttempts(kept ?? '')[0]?.ssl).not.toHaveProperty('checkServerIdentity');
});

test.each([
  ['a new manager', []],
  ['a manager of 0.3.0 or later', ['wal', 'usage']],
])('%s follows libpq', async (_title, names) => {
  expect(await isVerified(`${URL}require`, raftDirWith(...names))).toBe(false);
});
