// npm run pin:postgres: writes the newest conda-forge build of PostgreSQL and its libraries to the lock file.
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { architectureOf } from '../package/architecture.ts';
import { lockPath } from './lock.ts';
import { solve } from './micromamba.ts';
import { CONDA_CACHE, fetchNeededFiles } from './pinned-build.ts';

/** Another major version makes every manager convert its history database. */
const SPEC = 'postgresql=18';

try {
  const { values } = parseArgs({ options: { arch: { type: 'string', default: process.arch } } });
  const architecture = architectureOf(values.arch);
  const files = fetchNeededFiles(solve(SPEC, architecture, CONDA_CACHE), architecture);
  const packages = [...new Set(files.map(({ owner }) => owner))];
  writeFileSync(lockPath(architecture), `${JSON.stringify(packages, undefined, 2)}\n`);
  console.log(`Pinned ${String(packages.length)} packages in ${lockPath(architecture)}`);
} catch (error: unknown) {
  console.error(`Cannot pin ${SPEC}: ${(error as Error).message}`);
  process.exitCode = 1;
}
