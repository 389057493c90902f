import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { Architecture } from '../package/architecture.ts';
import { licenseText } from '../package/licenses.ts';
import { filesBelow } from '../package/staged-files.ts';
import { neededLibraries, replacePrefix } from './elf.ts';
import { lockPath, readLock, type CondaPackage } from './lock.ts';
import { download, unpackedAt } from './micromamba.ts';
import { neededFiles } from './needed-files.ts';
import type { CondaProgram } from './programs.ts';

export const CONDA_CACHE = fileURLToPath(new URL('../../.cache/conda', import.meta.url));

interface CondaFile {
  readonly path: string;
  readonly owner: CondaPackage;
}

/** An entry of a package's info/paths.json. */
interface PathEntry {
  readonly _path: string;
  readonly prefix_placeholder?: string;
  readonly file_mode?: 'binary' | 'text';
}

/** Writes the pinned build of a program to `root`. It has no symlinks, so every archiver preserves it. */
export function stagePinnedBuild(program: CondaProgram, root: string, architecture: Architecture): void {
  const packages = readLock(program, architecture);
  for (const file of fetchNeededFiles(program, packages, architecture)) {
    const to = join(root, file.path);
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, relocated(file, program.prefix), {
      mode: file.path.startsWith('bin/') ? 0o755 : 0o644,
    });
  }
  const licenses = packages.map((one) => ({ ...one, text: licenseOf(one) }));
  writeFileSync(join(root, program.licenseFile), licenseText(licenses));
}

/** Downloads the packages and returns those of their files that Skep needs. */
export function fetchNeededFiles(
  program: CondaProgram,
  packages: readonly CondaPackage[],
  architecture: Architecture,
): CondaFile[] {
  download(packages, architecture, CONDA_CACHE, lockPath(program, architecture));
  const files = packages.flatMap((owner) => entriesOf(owner).map(({ _path: path }) => ({ path, owner })));
  const needed = neededFiles(
    program,
    files.map(({ path }) => path),
    (path) => files.filter((file) => file.path === path).flatMap((file) => neededLibraries(read(file))),
  );
  return files.filter(({ path }) => needed.includes(path));
}

const read = ({ owner, path }: CondaFile): Buffer => readFileSync(join(unpackedAt(CONDA_CACHE, owner), path));

function entriesOf(owner: CondaPackage): readonly PathEntry[] {
  return (JSON.parse(read({ owner, path: 'info/paths.json' }).toString()) as { paths: PathEntry[] }).paths;
}

function relocated(file: CondaFile, prefix: string): Buffer {
  if (file.path.startsWith('share/')) {
    return read(file);
  }
  // A package has one placeholder. The entry of a soname does not list it, because that is a symlink.
  const placeholder = entriesOf(file.owner).find((entry) => entry.file_mode === 'binary')?.prefix_placeholder;
  return placeholder === undefined ? read(file) : replacePrefix(read(file), placeholder, prefix);
}

function licenseOf(one: CondaPackage): string {
  return ['info/licenses', 'share/licenses']
    .map((path) => join(unpackedAt(CONDA_CACHE, one), path))
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => filesBelow(folder).map(({ path }) => readFileSync(join(folder, path), 'utf8')))
    .join('\n');
}
