import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { Dependencies } from './changed.ts';

export const ROOT = resolve(import.meta.dirname, '../..');

interface Manifest {
  readonly name: string;
  readonly dependencies?: object;
  readonly devDependencies?: object;
}

function git(root: string, args: readonly string[]): readonly string[] {
  const { status, stdout, stderr, error } = spawnSync('git', ['-c', 'safe.directory=*', ...args], {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  if (status !== 0) {
    throw new SwarmError(
      'failed_precondition',
      `git ${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`,
    );
  }
  return stdout.split('\0').filter((path) => path !== '');
}

const UNTRACKED = ['ls-files', '-z', '--others', '--exclude-standard'];

/** Returns the files of the work tree that git does not ignore. */
export function listFiles(root = ROOT): readonly string[] {
  return git(root, [...UNTRACKED, '--cached'])
    .filter((path) => existsSync(join(root, path)))
    .toSorted();
}

/** Returns the paths that differ between a commit and the work tree, including deleted and untracked ones. */
export function changedSince(commit: string, root = ROOT): readonly string[] {
  try {
    git(root, ['rev-parse', '--verify', '--quiet', '--end-of-options', `${commit}^{commit}`]);
  } catch {
    throw new SwarmError(
      'invalid_argument',
      `--changed: "${commit}" is not a commit of this repository; name a branch, a tag or a hash`,
    );
  }
  return [...git(root, ['diff', '-z', '--name-only', '--no-renames', commit, '--']), ...git(root, UNTRACKED)];
}

/** Describes what the work tree contains: its commit, and whether it differs from it. */
export function describeCommit(root = ROOT): string {
  const commit = git(root, ['rev-parse', '--short=8', 'HEAD']).join('').trim();
  return changedSince('HEAD', root).length === 0 ? commit : `${commit} with uncommitted changes`;
}

/** Reads the dependencies between workspaces from their manifests. */
export function readDependencies(files: readonly string[], root = ROOT): Dependencies {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const manifests = files
    .filter((path) => /^((libs|apps|packaging)\/)?[^/]+\/package\.json$/.test(path))
    .map((path) => ({ folder: dirname(path), ...(JSON.parse(read(path)) as Manifest) }));
  const folders = new Map(manifests.map(({ name, folder }) => [name, folder]));
  return {
    workspaces: new Map(
      manifests.map(({ folder, dependencies, devDependencies }) => [
        folder,
        Object.keys({ ...dependencies, ...devDependencies }).flatMap((name) => folders.get(name) ?? []),
      ]),
    ),
    readsRepository: (file) => /import\.meta\.(url|dirname)/.test(read(file)),
  };
}
