import { lstatSync, type Stats } from 'node:fs';
import { posix } from 'node:path';

import { IgnorePatterns, hasWildcard, nameMatcher } from '@skep/buildkit/patterns';
import { rawPath, readNames } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';
import { resolveInRoot, statOf } from '@skep/oci/confined';

import type { SelectedFiles } from './file-job.ts';

export interface FileEntry {
  /** Has no symbolic link before its last component. */
  readonly path: string;
  /** Relative to the selected directory. */
  readonly name: string;
  readonly stats: Stats;
}

/** A selected file, or a directory with its content. Each directory comes before its children. */
export interface Match extends FileEntry {
  readonly children: Iterable<FileEntry>;
}

function notFound(path: string): SwarmError {
  return new SwarmError(
    'failed_precondition',
    `file not found in build context or excluded by .dockerignore: stat ${path.slice(1)}: file does not exist`,
    { details: { missingPath: path } },
  );
}

/** The paths inside the root that a selection names. A wildcard may match nothing, if its directory exists. */
export function matchPaths({ root, selection }: SelectedFiles): readonly string[] {
  if (!selection.hasWildcards) {
    return [selection.path];
  }
  const names = selection.path.split('/');
  const split = names.findIndex(hasWildcard);
  const prefix = names.slice(0, split).join('/');
  const directory = resolveInRoot(root, prefix);
  if (statOf(directory) === undefined) {
    throw new SwarmError('failed_precondition', `lstat ${prefix}: no such file or directory`);
  }
  return glob(directory, names.slice(split), false).map((name) => `${prefix}${name}`);
}

/** Follows a symbolic link that the selection names, but none below it. */
export function* selectFiles(files: SelectedFiles): Generator<Match> {
  const { nested, exclude } = files.selection;
  const patterns = new IgnorePatterns(exclude);
  for (const written of matchPaths(files)) {
    const [path, name] = [resolveInRoot(files.root, written), posix.basename(written)];
    const stats = statOf(path);
    if (stats === undefined) {
      throw notFound(written);
    }
    if (stats.isDirectory()) {
      const names =
        nested === undefined || nested === '' ? readNames(path || '/') : nestedNames(path, nested);
      yield { path, name, stats, children: withParents(path, walk(path, names, patterns)) };
    } else if (!patterns.excludes(name)) {
      yield { path, name, stats, children: [] };
    }
  }
}

function nestedNames(directory: string, pattern: string): readonly string[] {
  const names = glob(directory, pattern.split('/'), true).filter((name) => name !== '');
  if (names.length === 0 && !hasWildcard(pattern)) {
    throw notFound(`/${pattern}`);
  }
  return names.map((name) => name.slice(1));
}

/** Returns the matches below `directory`, each with a leading slash. It enters no symbolic link. */
function glob(directory: string, patterns: readonly string[], isRecursive: boolean): readonly string[] {
  const children = (name: string): readonly string[] =>
    statOf(`${directory}${name}`)?.isDirectory() === true
      ? readNames(`${directory}${name}/`).map((child) => `${name}/${child}`)
      : [];
  let found = new Set(['']);
  for (const pattern of patterns) {
    if (isRecursive && pattern === '**') {
      // A set also iterates over the names that are added meanwhile.
      found.forEach((name, _name, all) => children(name).forEach((child) => all.add(child)));
    } else {
      const matches = nameMatcher(pattern);
      found = new Set([...found].flatMap(children).filter((name) => matches(posix.basename(name))));
    }
  }
  return [...found];
}

function entryAt(directory: string, name: string): FileEntry {
  const path = `${directory}/${name}`;
  return { path, name, stats: lstatSync(rawPath(path)) };
}

function* walk(directory: string, names: readonly string[], patterns: IgnorePatterns): Generator<FileEntry> {
  const remaining = names.toReversed();
  for (let name = remaining.pop(); name !== undefined; name = remaining.pop()) {
    const entry = entryAt(directory, name);
    const isIncluded = !patterns.excludes(name);
    if (isIncluded) {
      yield entry;
    }
    if (entry.stats.isDirectory() && (isIncluded || patterns.hasExceptions)) {
      for (const child of readNames(entry.path).reverse()) {
        remaining.push(`${name}/${child}`);
      }
    }
  }
}

/** Adds the directories that were not selected but contain a selected file. */
function* withParents(directory: string, entries: Iterable<FileEntry>): Generator<FileEntry> {
  const visited = new Set(['.']);
  function* parents(name: string): Generator<FileEntry> {
    const parent = posix.dirname(name);
    if (!visited.has(parent)) {
      visited.add(parent);
      yield* parents(parent);
      yield entryAt(directory, parent);
    }
  }
  for (const entry of entries) {
    yield* parents(entry.name);
    if (entry.stats.isDirectory()) {
      visited.add(entry.name);
    }
    yield entry;
  }
}
