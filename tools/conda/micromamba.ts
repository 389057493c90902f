import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';

import type { Architecture } from '../package/architecture.ts';
import { assertPinned, sha256 } from '../package/checksums.ts';
import { hasProgram, output } from '../package/command.ts';
import type { CondaPackage } from './lock.ts';

/** The oldest glibc that Skep supports. micromamba rejects builds that need a newer one. */
const GLIBC = '2.28';

/** Returns the newest packages that satisfy `spec`, with their dependencies. */
export function solve(spec: string, architecture: Architecture, cache: string): CondaPackage[] {
  const plan = withScratch(cache, (scratch) => create(['--dry-run', '--json', spec], architecture, scratch));
  const { actions } = JSON.parse(plan) as { readonly actions: { readonly LINK: readonly CondaPackage[] } };
  return actions.LINK.map(({ name, version, build, license, sha256: checksum }) => ({
    name,
    version,
    build,
    license,
    sha256: checksum,
  })).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** Returns the directory of a package that {@link download} has verified. */
export const unpackedAt = (cache: string, one: CondaPackage): string =>
  join(cache, `${one.name}-${one.sha256}`);

/**
 * Downloads and unpacks the packages that are not in `cache`. It runs none of their scripts.
 * @param pinnedBy the origin of the checksums, for the error message
 * @throws Error if an archive does not have its pinned checksum.
 */
export function download(
  packages: readonly CondaPackage[],
  architecture: Architecture,
  cache: string,
  pinnedBy: string,
): void {
  const missing = packages.filter((one) => !existsSync(unpackedAt(cache, one)));
  if (missing.length === 0) {
    return;
  }
  withScratch(cache, (scratch) => {
    const specs = missing.map(({ name, version, build }) => `${name}==${version}=${build}`);
    create(['--download-only', '--no-deps', ...specs], architecture, scratch);
    const archives = globSync('pkgs/**/*.{conda,tar.bz2}', { cwd: scratch }).map((path) => ({
      archive: join(scratch, path),
      folder: join(scratch, path.replace(/\.(?:conda|tar\.bz2)$/, '')),
    }));
    for (const one of missing) {
      const name = `${one.name}-${one.version}-${one.build}`;
      const found = archives.find(({ folder }) => basename(folder) === name);
      if (found === undefined) {
        throw new Error(`micromamba did not download ${name}: check that it is version 2 or later`);
      }
      assertPinned(name, sha256(readFileSync(found.archive)), one.sha256, pinnedBy);
      // Another process may have downloaded the same package meanwhile.
      if (!existsSync(unpackedAt(cache, one))) {
        renameSync(found.folder, unpackedAt(cache, one));
      }
    }
  });
}

/** Uses an empty package cache, so the unpacked files always come from the archive next to them. */
function create(args: readonly string[], { conda }: Architecture, scratch: string): string {
  if (!hasProgram('micromamba')) {
    throw new Error(
      'micromamba is not on the PATH. It downloads programs from conda-forge: install micromamba 2 or later.',
    );
  }
  return output(
    [
      ...['micromamba', 'create', '--yes', '--quiet', '--prefix', join(scratch, 'environment')],
      ...['--override-channels', '-c', 'conda-forge', '--platform', conda, ...args],
    ],
    {
      env: {
        MAMBA_ROOT_PREFIX: scratch,
        CONDA_PKGS_DIRS: join(scratch, 'pkgs'),
        CONDA_OVERRIDE_GLIBC: GLIBC,
      },
    },
  );
}

function withScratch<T>(cache: string, work: (scratch: string) => T): T {
  mkdirSync(cache, { recursive: true });
  const scratch = mkdtempSync(join(cache, 'fetch-'));
  try {
    return work(scratch);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
