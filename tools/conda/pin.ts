// npm run pin:postgres and pin:node: writes the newest conda-forge build of a program and its libraries to its lock file.
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { architectureOf } from '../package/architecture.ts';
import { lockPath } from './lock.ts';
import { solve } from './micromamba.ts';
import { CONDA_CACHE, fetchNeededFiles } from './pinned-build.ts';
import { NODE, POSTGRES } from './programs.ts';

try {
  const { values, positionals } = parseArgs({
    options: { arch: { type: 'string', default: process.arch } },
    allowPositionals: true,
  });
  const program = [POSTGRES, NODE].find(({ id }) => id === positionals.join(' '));
  if (program === undefined) {
    throw new Error('usage: node tools/conda/pin.ts postgres|node [--arch amd64|arm64]');
  }
  const architecture = architectureOf(values.arch);
  const solved = solve(`${program.condaName}=${program.major}`, architecture, CONDA_CACHE);
  const packages = [...new Set(fetchNeededFiles(program, solved, architecture).map(({ owner }) => owner))];
  writeFileSync(lockPath(program, architecture), `${JSON.stringify(packages, undefined, 2)}\n`);
  console.log(`Pinned ${String(packages.length)} packages in ${lockPath(program, architecture)}`);
} catch (error: unknown) {
  console.error(`Cannot update the pins: ${(error as Error).message}`);
  process.exitCode = 1;
}
