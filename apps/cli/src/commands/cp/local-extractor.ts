import { randomUUID } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, sep } from 'node:path';

import { rawPath } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';
import { cleanEntryPath, type TarEntry, type TarSink } from '@skep/oci/tar';

import type { CopyPlan } from './copy-plan.ts';

interface ExtractOptions extends CopyPlan {
  /** The top-level name that all entries must have. It is replaced by `name`. Empty if there is none. */
  readonly prefix: string;
  readonly keepsOwners: boolean;
  readonly onSkipped: (entry: TarEntry) => void;
}

const lstat = (path: string) => lstatSync(rawPath(path), { throwIfNoEntry: false });

/**
 * Extracts an untrusted archive. It writes only below the destination, because it never follows a link and never
 * replaces a directory. A file gets its name only when it is complete.
 */
export class LocalExtractor implements TarSink {
  readonly #options: ExtractOptions;
  readonly #directories = new Map<string, TarEntry>();
  #temporary: string | undefined;
  #file: { readonly fd: number; readonly path: string; readonly entry: TarEntry } | undefined;

  constructor(options: ExtractOptions) {
    this.#options = options;
  }

  entry(entry: TarEntry): void {
    const path = this.#resolve(entry.path);
    if (path === undefined) {
      return;
    }
    const existing = lstat(path);
    if (existing !== undefined && existing.isDirectory() !== (entry.type === 'directory')) {
      const kinds = existing.isDirectory() ? 'a directory with a file' : 'a file with a directory';
      throw new SwarmError('failed_precondition', `cannot replace ${kinds}: ${path}`);
    }
    if (entry.type === 'directory') {
      if (existing === undefined) {
        mkdirSync(rawPath(path), 0o700);
      }
      this.#directories.set(path, entry);
      return;
    }
    this.#temporary = join(dirname(path), `.swarm-cp-${randomUUID()}`);
    const temporary = rawPath(this.#temporary);
    if (entry.type === 'file') {
      this.#file = { fd: openSync(temporary, 'wx', 0o600), path, entry };
    } else if (entry.type === 'symlink') {
      symlinkSync(rawPath(entry.linkPath), temporary);
      this.#commit(path, entry);
    } else if (entry.type === 'link') {
      const target = this.#resolve(entry.linkPath);
      if (target === undefined || lstat(target)?.isFile() !== true) {
        throw unsafeEntry(entry.path);
      }
      linkSync(rawPath(target), temporary);
      renameSync(temporary, rawPath(path));
      // A rename between two links to one file keeps both.
      this.abandon();
    } else {
      this.#options.onSkipped(entry);
    }
  }

  data(chunk: Uint8Array): void {
    if (this.#file !== undefined) {
      writeFileSync(this.#file.fd, chunk);
    }
  }

  entryEnd(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) {
      closeSync(file.fd);
      this.#commit(file.path, file.entry);
    }
  }

  /** Sets the metadata of directories, which may be read-only. Call it after the last entry. */
  finish(): void {
    for (const [path, entry] of [...this.#directories].reverse()) {
      this.#setMetadata(path, entry);
    }
  }

  /** Removes an incomplete file. */
  abandon(): void {
    if (this.#file !== undefined) {
      closeSync(this.#file.fd);
      this.#file = undefined;
    }
    if (this.#temporary !== undefined) {
      rmSync(rawPath(this.#temporary), { force: true });
    }
  }

  #commit(path: string, entry: TarEntry): void {
    const temporary = this.#temporary ?? '';
    this.#setMetadata(temporary, entry);
    renameSync(rawPath(temporary), rawPath(path));
  }

  #setMetadata(path: string, { type, uid, gid, mode, modifiedAtMs }: TarEntry): void {
    const { keepsOwners } = this.#options;
    if (keepsOwners) {
      lchownSync(rawPath(path), uid, gid);
    }
    if (type !== 'symlink') {
      // A setuid file would run as the local user instead of its owner.
      chmodSync(rawPath(path), keepsOwners ? mode : mode & 0o1777);
    }
    lutimesSync(rawPath(path), new Date(modifiedAtMs), new Date(modifiedAtMs));
  }

  /** Returns the local path of an entry, or undefined for the destination directory itself. */
  #resolve(entryPath: string): string | undefined {
    const { directory, name, prefix } = this.#options;
    const cleaned = cleanEntryPath(entryPath);
    if (!cleaned.ok || (sep === '\\' && /[\\:]/.test(entryPath))) {
      throw unsafeEntry(entryPath);
    }
    const below = cleaned.value.split('/');
    if (prefix !== '' && below.shift() !== prefix) {
      throw unsafeEntry(entryPath);
    }
    const parts = [name, ...below].filter((part) => part !== '');
    let path = directory;
    for (const part of parts) {
      if (path !== directory && !this.#directories.has(path)) {
        if (lstat(path) === undefined) {
          mkdirSync(rawPath(path));
        } else if (lstat(path)?.isDirectory() !== true) {
          throw unsafeEntry(entryPath);
        }
      }
      path = join(path, part);
    }
    return parts.length === 0 ? undefined : path;
  }
}

function unsafeEntry(path: string): SwarmError {
  return new SwarmError(
    'data_loss',
    `the archive entry ${JSON.stringify(path)} leads outside the destination`,
  );
}
