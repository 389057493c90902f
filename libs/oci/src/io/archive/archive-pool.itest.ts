import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { afterAll, expect, test } from 'vitest';

import { buildTar } from '../../testing/image-builder.ts';
import { ArchivePool } from './archive-pool.ts';

const root = mkdtempSync(join(tmpdir(), 'skep-pool-'));

afterAll(() => {
  rmSync(root, { recursive: true, force: true });
});

/** More threads than the pool keeps idle, so that some terminate while jobs are still running. */
const JOBS = 3;
const ROUNDS = 12;

/** A thread's root directory or open file would block the unmount. Requires root. */
test('releases the file system on close, also after failed jobs', async () => {
  const archive = buildTar([{ path: 'file', type: 'file', content: randomBytes(2_000_000) }]);
  for (let round = 0; round < ROUNDS; round += 1) {
    const disk = join(root, String(round));
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'skep-test', disk]);
    const archivePath = join(disk, 'archive.tar');
    writeFileSync(archivePath, archive);
    const pool = new ArchivePool();
    const results = await Promise.allSettled(
      Array.from({ length: JOBS }, (_, job) => {
        const destination = join(disk, String(job));
        mkdirSync(destination);
        return pool.unpack({ kind: 'unpack', root: destination, directory: '', archivePath, asLayer: true });
      }),
    );
    expect(results).toContainEqual({
      status: 'rejected',
      reason: expect.objectContaining({ code: 'resource_exhausted' }) as unknown,
    });
    await pool.close();
    execFileSync('umount', [disk]);
  }
});

test.each([true, false])('keeps the owner and mode of the destination (layer: %s)', async (asLayer) => {
  const input = Readable.from([buildTar([{ path: './', type: 'directory', uid: 7, mode: 0o777 }])]);
  const pool = new ArchivePool();
  await pool.unpack({ kind: 'unpack', root, directory: '', asLayer }, { input });
  await pool.close();
  expect(statSync(root)).toMatchObject({ uid: 0, mode: 0o40700 });
});
