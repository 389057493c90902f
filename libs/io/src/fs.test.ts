import { once } from 'node:events';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

import { expect, onTestFinished, test } from 'vitest';

import { errnoOf, isDiskFull, readTextIfPresent, removeTreeSync, sha256OfFile } from './fs.ts';

const systemError = (code: string): Error => Object.assign(new Error(code), { code });

test('sha256OfFile hashes a file that takes several reads', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'skep-fs-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'file');
  await writeFile(path, 'a'.repeat(1_000_000));

  // A test vector of FIPS 180.
  expect(await sha256OfFile(path)).toBe('cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0');
});

test('readTextIfPresent returns undefined for a missing file, and throws other errors', () => {
  expect(readTextIfPresent(import.meta.filename)).toContain('readTextIfPresent');
  expect(readTextIfPresent(`${import.meta.filename}.missing`)).toBeUndefined();
  expect(() => readTextIfPresent(import.meta.dirname)).toThrow('EISDIR');
});

test('errnoOf returns the code of a system error, and an empty string otherwise', () => {
  expect([systemError('ENOENT'), new Error('failed'), undefined].map(errnoOf)).toEqual(['ENOENT', '', '']);
});

test('isDiskFull accepts a full disk and an exceeded quota', () => {
  expect(['ENOSPC', 'EDQUOT', 'EIO'].map(systemError).map(isDiskFull)).toEqual([true, true, false]);
});

/** Deletes every seventh file of the directory in each round, and then reports the round. */
const COMPETITOR = `
  const { directory, files, rounds } = require('node:worker_threads').workerData;
  for (let round = 1; ; round += 1) {
    Atomics.wait(rounds, 0, round - 1);
    for (let name = 0; name < files; name += 7) {
      try { require('node:fs').unlinkSync(directory + '/' + name); } catch {}
    }
    Atomics.store(rounds, 1, round);
    Atomics.notify(rounds, 1);
  }`;

test('removeTreeSync leaves nothing while another thread deletes files of the tree', async () => {
  const root = await mkdtemp('/dev/shm/skep-fs-');
  const [directory, files, rounds] = [join(root, 'tree'), 70, new Int32Array(new SharedArrayBuffer(8))];
  const competitor = new Worker(COMPETITOR, { eval: true, workerData: { directory, files, rounds } });
  onTestFinished(async () => {
    await competitor.terminate();
    await rm(root, { recursive: true });
  });
  await once(competitor, 'online');

  for (let round = 1; round <= 500; round += 1) {
    mkdirSync(directory);
    for (let name = 0; name < files; name += 1) {
      writeFileSync(join(directory, String(name)), '');
    }
    Atomics.store(rounds, 0, round);
    Atomics.notify(rounds, 0);

    removeTreeSync(directory);

    expect(readdirSync(root)).toEqual([]);
    Atomics.wait(rounds, 1, round - 1);
  }
});

test('removeTreeSync removes a link without its target, and accepts a missing path', async () => {
  const root = await mkdtemp(join(tmpdir(), 'skep-fs-'));
  onTestFinished(() => rm(root, { recursive: true }));
  mkdirSync(join(root, 'target'));
  writeFileSync(join(root, 'target/file'), '');
  symlinkSync('target', join(root, 'link'));
  symlinkSync('nowhere', join(root, 'dangling'));

  ['link', 'dangling', 'missing', 'missing/below'].forEach((name) => removeTreeSync(join(root, name)));

  expect(readdirSync(root, { recursive: true })).toEqual(['target', 'target/file']);
});
