// Unpacks PostgreSQL into postgres/ of the checkout: the pinned build if possible, otherwise the distribution's.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { lockPath } from '../conda/lock.ts';
import { stagePinnedBuild } from '../conda/pinned-build.ts';
import { POSTGRES } from '../conda/programs.ts';
import { architectureOf } from '../package/architecture.ts';
import { sha256 } from '../package/checksums.ts';
import { hasProgram } from '../package/command.ts';
import { stageDistributionBuild } from './distribution-build.ts';
import { providePostgres, type Source } from './provide.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const architecture = architectureOf(process.arch);
const lock = lockPath(POSTGRES, architecture);
const pinned: Source = {
  name: 'conda-forge',
  stage: (destination) => {
    stagePinnedBuild(POSTGRES, join(destination, POSTGRES.major), architecture);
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
