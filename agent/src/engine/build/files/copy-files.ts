import {
  chmodSync,
  constants,
  copyFileSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  symlinkSync,
  unlinkSync,
  type Stats,
} from 'node:fs';

import { decodeDevice } from '@skep/io/device';
import { rawPath, readLink } from '@skep/io/raw-path';
import { makeNode, setXattr } from '@skep/io/syscalls';
import { SwarmError } from '@skep/kernel';
import { readXattrs, resolveInRoot, setFileTime, statOf } from '@skep/oci/confined';

import { parseModeChange, type ModeChange } from '../../dockerfile/file-mode.ts';
import type { CopyTarget, SelectedFiles } from './file-job.ts';
import { makeDirectories, parentOf } from './root-path.ts';
import { selectFiles, type FileEntry } from './select-files.ts';

/** Copies files as COPY does: a directory's content is merged into the destination. Yields after each file. */
export function* copyFiles(files: SelectedFiles, to: CopyTarget): Generator<undefined, null> {
  const { root, destination, owner } = to;
  for (const match of selectFiles(files)) {
    const copier = new Copier(to);
    makeDirectories(root, parentOf(destination), owner);
    const target = resolveInRoot(root, destination);
    const existing = statOf(target);
    if (!match.stats.isDirectory()) {
      makeDirectories(root, parentOf(target).slice(root.length), owner);
      copier.copy(match, existing?.isDirectory() === true ? `${target}/${match.name}` : target);
      continue;
    }
    copier.checkReplacement(match.stats, existing, target);
    makeDirectories(root, destination, owner);
    const directories: FileEntry[] = [];
    for (const entry of match.children) {
      copier.copy(entry, `${target}/${entry.name}`);
      if (entry.stats.isDirectory()) {
        directories.push(entry);
      }
      yield;
    }
    // After the children, which would change the time and inherit a default ACL.
    directories.forEach((entry) => copier.copyMetadata(entry, `${target}/${entry.name}`));
    setFileTime(target, match.stats.mtimeMs);
  }
  return null;
}

class Copier {
  readonly #to: CopyTarget;
  readonly #changeMode: ModeChange;
  /** The first copy of each file that has several hard links, by inode. */
  readonly #copies = new Map<string, string>();

  constructor(to: CopyTarget) {
    this.#to = to;
    this.#changeMode = to.chmod === '' ? (mode) => mode & 0o7777 : parseModeChange(to.chmod);
  }

  /** A symbolic link counts as a file here, so no file is ever written through one. */
  checkReplacement(source: Stats, existing: Stats | undefined, target: string): void {
    if (existing !== undefined && existing.isDirectory() !== source.isDirectory()) {
      const shown = target.slice(this.#to.root.length);
      throw new SwarmError(
        'failed_precondition',
        source.isDirectory()
          ? `cannot copy to non-directory: ${shown}`
          : `cannot replace to directory ${shown} with file`,
      );
    }
  }

  /** A directory also needs {@link copyMetadata}. */
  copy(entry: FileEntry, target: string): void {
    const { stats } = entry;
    const existing = statOf(target);
    this.checkReplacement(stats, existing, target);
    if (existing?.isDirectory() === false) {
      unlinkSync(rawPath(target));
    }
    if (existing?.isDirectory() !== true) {
      this.#create(entry, target);
    }
    if (!stats.isDirectory()) {
      this.copyMetadata(entry, target);
    }
  }

  copyMetadata({ path, stats }: FileEntry, target: string): void {
    // In this order, because a change of the owner clears setuid bits and capabilities, and an ACL sets the mode.
    const { uid, gid } = this.#to.owner ?? stats;
    lchownSync(rawPath(target), uid, gid);
    readXattrs(path).forEach((value, name) => setXattr(target, name, value));
    if (!stats.isSymbolicLink()) {
      chmodSync(rawPath(target), this.#changeMode(stats.mode, stats.isDirectory()));
    }
    setFileTime(target, stats.mtimeMs);
  }

  #create({ path, stats }: FileEntry, target: string): void {
    if (stats.isDirectory()) {
      mkdirSync(rawPath(target));
    } else if (stats.isSymbolicLink()) {
      symlinkSync(rawPath(readLink(path)), rawPath(target));
    } else if (!stats.isFile()) {
      // No archive can hold a socket, so it becomes an empty file.
      makeNode(target, stats.isSocket() ? 0o600 : stats.mode, decodeDevice(stats.rdev));
    } else if (stats.nlink === 1 || !this.#link(path, target)) {
      copyFileSync(rawPath(path), rawPath(target), constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
    }
  }

  /** Links to an earlier copy of the same file, or returns false. */
  #link(path: string, target: string): boolean {
    // Inode numbers of an overlay can exceed the precision of a number.
    const { dev, ino } = lstatSync(rawPath(path), { bigint: true });
    const inode = [dev, ino].join(':');
    const first = this.#copies.get(inode) ?? target;
    this.#copies.set(inode, first);
    if (first !== target) {
      linkSync(rawPath(first), rawPath(target));
    }
    return first !== target;
  }
}
