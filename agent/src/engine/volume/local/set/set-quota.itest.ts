import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { btrfs, createSubvolume, flushFileSystem } from './btrfs.ts';
import { SetDisk } from './set-disk.ts';
import { SetQuota } from './set-quota.ts';

const MIB = 1024 * 1024;

test('a usage that was read in the middle of a commit is corrected', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-quota-'));
  const disk = await SetDisk.create(directory);
  await disk.mount();
  onTestFinished(async () => {
    await disk.unmount();
    rmSync(directory, { recursive: true });
  });
  const live = join(disk.root, 'live');
  await createSubvolume(live);
  const quota = new SetQuota(disk, live);
  await quota.limit(64 * MIB);
  const before = await btrfs('show the usage', 'qgroup', 'show', '--raw', '-f', live);
  writeFileSync(join(live, 'file'), randomBytes(8 * MIB));
  await flushFileSystem(live);

  // The subvolume has its new version, and the quota group still has its old numbers.
  writeFileSync(join(directory, 'btrfs'), `#!/bin/sh\necho '${before}'\n`, { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  const early = await quota.usedBytes().finally(() => vi.unstubAllEnvs());
  expect(early).toBeLessThan(MIB);
  expect(await quota.usedBytes()).toBeGreaterThanOrEqual(8 * MIB);
});
