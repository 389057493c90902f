// Prints the path of the Node that the packages contain, after downloading it from conda-forge if necessary.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { architectureOf } from '../package/architecture.ts';
import { sha256 } from '../package/checksums.ts';
import { readLock } from './lock.ts';
import { stagePinnedBuild } from './pinned-build.ts';
import { NODE } from './programs.ts';

const CACHE = join(import.meta.dirname, '../../.cache');

function provideNode(): string {
  const architecture = architectureOf(process.arch);
  const key = sha256(JSON.stringify([NODE, readLock(NODE, architecture)])).slice(0, 16);
  const folder = join(CACHE, `node-${key}`);
  if (!existsSync(folder)) {
    mkdirSync(CACHE, { recursive: true });
    const scratch = mkdtempSync(`${folder}.`);
    try {
      stagePinnedBuild(NODE, scratch, architecture);
      chmodSync(scratch, 0o755);
      renameSync(scratch, folder);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  }
  return join(folder, 'bin/node');
}

// The manager runs as an unprivileged user.
process.umask(0o022);
try {
  console.log(provideNode());
} catch (error: unknown) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
