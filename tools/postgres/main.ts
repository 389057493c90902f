// Unpacks PostgreSQL into postgres/ of the checkout: the pinned build if possible, otherwise the distribution's.
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { architectureOf } from '../package/architecture.ts';
import { sha256 } from '../package/checksums.ts';
import { hasProgram } from '../package/command.ts';
import { stageDistributionBuild } from './distribution-build.ts';
import { lockPath } from './lock.ts';
import { stagePinnedBuild } from './pinned-build.ts';
import { providePostgres, type Source } from './provide.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const architecture = architectureOf(process.arch);
const lock = lockPath(architecture);
const pinned: Source = {
  name: 'conda-forge',
  stage: (destination) => {
    stagePinnedBuild(destination, architecture);
  },
};
const distribution: Source = { name: 'apt', stage: stageDistributionBuild };

// PostgreSQL runs as an unprivileged user.
process.umask(0o022);
try {
  const key = existsSync(lock) ? sha256(readFileSync(lock)) : 'not pinned';
  providePostgres(ROOT, key, hasProgram('micromamba') ? [pinned, distribution] : [distribution], console.log);
} catch (error: unknown) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
