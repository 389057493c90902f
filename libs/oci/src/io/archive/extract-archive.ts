import { randomUUID } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  fchmodSync,
  fchownSync,
  ftruncateSync,
  futimesSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeSync,
  type Stats,
} from 'node:fs';
import { errnoOf, removeTreeSync } from '@skep/io/fs';
import { rawPath } from '@skep/io/raw-path';
import { S_IFBLK, S_IFCHR, S_IFIFO, isMountPoint, makeNode, setXattr } from '@skep/io/syscalls';
import { SwarmError, errorMessage, unwrap } from '@skep/kernel';
import { capabilityToHost } from '../../core/file-capability.ts';
import { toHostId, toHostOwner, type IdMap } from '../../core/id-map.ts';
import { cleanEntryPath, classifyEntry } from '../../core/layer-entry.ts';
import type { TarEntry } from '../../core/tar-entry.ts';
import type { TarSink } from '../../core/tar-reader.ts';
import { setFileTime, toFileTime } from './file-time.ts';
import { noSpaceError } from './no-space.ts';

const OPAQUE_XATTR = 'trusted.overlay.opaque';
const CAPABILITY_XATTR = 'security.capability';
/** The xattr namespaces that Linux supports. */
const LINUX_XATTR = /^(?:user|system|security)\./;
const NOT_SUPPORTED = 'ENOTSUP';
/** Errors with which the kernel or file system permanently rejects an attribute. */
const UNSUPPORTED_ERRNOS = new Set([NOT_SUPPORTED, 'EPERM', 'EACCES', 'EINVAL', 'ERANGE', 'E2BIG']);
const WHITEOUT_DEVICE = { major: 0, minor: 0 };

export interface ExtractOptions {
  /** The directory that entries are relative to. Empty in a chrooted thread. */
  readonly root: string;
  /** Turn `.wh.` entries into overlayfs whiteouts. */
  readonly asLayer: boolean;
  /** Fail instead of replacing a directory with a non-directory, or the reverse (`docker cp`). */
  readonly noOverwriteDirNonDir: boolean;
  /** Apply the entry `.` to `root`. Otherwise `root` keeps its owner, mode and attributes, as in Docker. */
  readonly restoresRoot: boolean;
  /** Overrides the owners in the archive. */
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** Maps owners, including `owner`, from container IDs to host IDs. */
  readonly idMap?: IdMap;
  readonly bytesMax: number;
  readonly entriesMax: number;
}

/**
 * Synchronously extracts tar entries with owners, modes, times, extended attributes, devices and hard links. It rejects
 * `..` traversal, but the kernel follows symbolic links, so the calling thread must be chrooted for untrusted input.
 */
export class ArchiveExtractor implements TarSink {
  readonly #options: ExtractOptions;
  readonly #knownDirectories = new Set<string>(['']);
  readonly #implied = new Set<string>();
  readonly #whiteouts = new Set<string>();
  readonly #lostXattrs = new Set<string>();
  readonly #directoryTimes = new Map<string, number>();
  #current: { entry: TarEntry; path: string; fd: number; replaces?: string } | undefined;
  /** The offset in the current file. */
  #position = 0;
  #bytes = 0;
  #entries = 0;

  constructor(options: ExtractOptions) {
    this.#options = options;
  }

  /** Bytes of file content written so far. */
  get sizeBytes(): number {
    return this.#bytes;
  }

  get entryCount(): number {
    return this.#entries;
  }

  /** Parent directories that were created without an entry in the archive, outermost first. */
  get impliedDirectories(): readonly string[] {
    return [...this.#implied];
  }

  /** Extended attributes that the file system does not support. */
  get lostXattrs(): readonly string[] {
    return [...this.#lostXattrs].sort();
  }

  entry(entry: TarEntry): void {
    this.#position = 0;
    this.#entries += 1;
    if (this.#entries > this.#options.entriesMax) {
      throw new SwarmError(
        'too_large',
        `the archive has more than ${String(this.#options.entriesMax)} entries`,
      );
    }
    const cleaned = unwrap(cleanEntryPath(entry.path));
    try {
      this.#dispatch(entry, cleaned);
    } catch (error: unknown) {
      throw toExtractError(error, entry);
    }
  }

  data(chunk: Uint8Array): void {
    this.#append(chunk.length, (fd) => {
      let offset = 0;
      while (offset < chunk.length) {
        offset += writeSync(fd, chunk, offset, chunk.length - offset, this.#position + offset);
      }
    });
  }

  /** Holes count towards the size limit, because packing the file again expands them. */
  hole(sizeBytes: number): void {
    this.#append(sizeBytes, (fd) => ftruncateSync(fd, this.#position + sizeBytes));
  }

  #append(sizeBytes: number, write: (fd: number) => void): void {
    this.#bytes += sizeBytes;
    if (this.#bytes > this.#options.bytesMax) {
      throw new SwarmError(
        'too_large',
        `the archive unpacks to more than ${String(this.#options.bytesMax)} bytes`,
      );
    }
    if (this.#current === undefined) {
      return;
    }
    const { fd, entry } = this.#current;
    try {
      write(fd);
      this.#position += sizeBytes;
    } catch (error: unknown) {
      throw toExtractError(error, entry);
    }
  }

  entryEnd(): void {
    const current = this.#current;
    if (current === undefined) {
      return;
    }
    this.#current = undefined;
    const { fd, entry, path, replaces } = current;
    try {
      const { uid, gid } = this.#owner(entry);
      fchownSync(fd, uid, gid);
      fchmodSync(fd, entry.mode);
      this.#setXattrs(path, entry);
      futimesSync(fd, toFileTime(entry.modifiedAtMs), toFileTime(entry.modifiedAtMs));
      if (replaces !== undefined) {
        renameSync(rawPath(this.#absolute(path)), rawPath(this.#absolute(replaces)));
      }
    } catch (error: unknown) {
      rmSync(rawPath(this.#absolute(path)), { force: true });
      throw toExtractError(error, entry);
    } finally {
      closeSync(fd);
    }
  }

  /** Restores the modification times of directories. Call it after the last entry. */
  finish(): void {
    for (const [path, modifiedAtMs] of [...this.#directoryTimes].reverse()) {
      setFileTime(this.#absolute(path), modifiedAtMs);
    }
  }

  /** Removes the incomplete file after a failure. */
  abandon(): void {
    if (this.#current !== undefined) {
      closeSync(this.#current.fd);
      rmSync(rawPath(this.#absolute(this.#current.path)), { force: true });
      this.#current = undefined;
    }
  }

  #absolute(path: string): string {
    return `${this.#options.root}/${path}`;
  }

  #owner(entry: TarEntry): { uid: number; gid: number } {
    const { idMap, owner = { uid: entry.uid, gid: entry.gid } } = this.#options;
    if (idMap === undefined) {
      return owner;
    }
    return unwrap(toHostOwner(idMap, owner));
  }

  #dispatch(entry: TarEntry, path: string): void {
    const classified = this.#options.asLayer ? classifyEntry(path) : ({ kind: 'plain', path } as const);
    switch (classified.kind) {
      case 'ignored':
        return;
      case 'whiteout':
        this.#writeWhiteout(classified.path);
        return;
      case 'opaque':
        this.#ensureDirectory(classified.path);
        setXattr(this.#absolute(classified.path), OPAQUE_XATTR, Buffer.from('y'));
        return;
      case 'plain':
        if (path !== '') {
          this.#writeEntry(entry, path);
        } else if (entry.type === 'directory' && this.#options.restoresRoot) {
          this.#finishDirectory(entry, path);
        }
    }
  }

  /** Hides `path` in the lower layers. An entry of this layer at the same path is kept. */
  #writeWhiteout(path: string): void {
    this.#ensureParent(path);
    if (this.#lstat(path) !== undefined) {
      return;
    }
    makeNode(this.#absolute(path), S_IFCHR, WHITEOUT_DEVICE);
    this.#whiteouts.add(path);
  }

  #writeEntry(entry: TarEntry, path: string): void {
    this.#ensureParent(path);
    if (entry.type === 'file' && !this.#options.asLayer && this.#lstat(path)?.isFile() === true) {
      this.#assertNotMounted(path);
      // The existing file stays intact until its replacement is complete.
      const temporary = `${path.slice(0, path.lastIndexOf('/') + 1)}.skep-${randomUUID()}`;
      const fd = openSync(rawPath(this.#absolute(temporary)), 'wx', 0o600);
      this.#current = { entry, path: temporary, fd, replaces: path };
      return;
    }
    const isOverWhiteout = this.#whiteouts.delete(path);
    const isReused = this.#removeConflict(entry, path);
    const absolute = this.#absolute(path);
    switch (entry.type) {
      case 'directory':
        if (!isReused) {
          mkdirSync(rawPath(absolute), 0o700);
        }
        this.#finishDirectory(entry, path);
        if (isOverWhiteout) {
          setXattr(absolute, OPAQUE_XATTR, Buffer.from('y'));
        }
        return;
      case 'file':
        this.#current = { entry, path, fd: openSync(rawPath(absolute), 'wx', 0o600) };
        return;
      case 'link':
        this.#makeHardLink(entry, path);
        return;
      case 'symlink':
        symlinkSync(rawPath(entry.linkPath), rawPath(absolute));
        this.#finishSpecial(entry, path);
        return;
      case 'character-device':
        this.#makeSpecial(entry, path, S_IFCHR);
        return;
      case 'block-device':
        this.#makeSpecial(entry, path, S_IFBLK);
        return;
      case 'fifo':
        this.#makeSpecial(entry, path, S_IFIFO);
    }
  }

  /** Removes a conflicting file. Returns true if an existing directory is reused. */
  #removeConflict(entry: TarEntry, path: string): boolean {
    const existing = this.#lstat(path);
    if (existing === undefined) {
      return false;
    }
    const willBeDirectory = entry.type === 'directory';
    if (this.#options.noOverwriteDirNonDir && existing.isDirectory() !== willBeDirectory) {
      throw new SwarmError(
        'invalid_argument',
        existing.isDirectory()
          ? `cannot overwrite directory "/${path}" with non-directory`
          : `cannot overwrite non-directory "/${path}" with directory`,
      );
    }
    if (existing.isDirectory() && willBeDirectory) {
      return true;
    }
    this.#assertNotMounted(path);
    removeTreeSync(rawPath(this.#absolute(path)));
    this.#knownDirectories.clear();
    this.#knownDirectories.add('');
    for (const directory of this.#directoryTimes.keys()) {
      if (directory === path || directory.startsWith(`${path}/`)) {
        this.#directoryTimes.delete(directory);
      }
    }
    return false;
  }

  /** The kernel lets a thread of another mount namespace replace a mount point, and then detaches the mount. */
  #assertNotMounted(path: string): void {
    if (!this.#options.asLayer && isMountPoint(this.#absolute(path))) {
      throw new SwarmError(
        'invalid_argument',
        `cannot replace ${JSON.stringify(path)}: device or resource busy: it is a mount point; copy to another path, or change the source of the mount`,
      );
    }
  }

  #makeHardLink(entry: TarEntry, path: string): void {
    const target = unwrap(cleanEntryPath(entry.linkPath));
    linkSync(rawPath(this.#absolute(target)), rawPath(this.#absolute(path)));
  }

  #makeSpecial(entry: TarEntry, path: string, fileType: number): void {
    const absolute = this.#absolute(path);
    makeNode(absolute, fileType | 0o600, { major: entry.deviceMajor, minor: entry.deviceMinor });
    const { uid, gid } = this.#owner(entry);
    lchownSync(rawPath(absolute), uid, gid);
    chmodSync(rawPath(absolute), entry.mode);
    this.#setXattrs(path, entry);
    setFileTime(absolute, entry.modifiedAtMs);
  }

  #finishSpecial(entry: TarEntry, path: string): void {
    const absolute = this.#absolute(path);
    const { uid, gid } = this.#owner(entry);
    lchownSync(rawPath(absolute), uid, gid);
    this.#setXattrs(path, entry);
    setFileTime(absolute, entry.modifiedAtMs);
  }

  #finishDirectory(entry: TarEntry, path: string): void {
    const absolute = this.#absolute(path);
    const { uid, gid } = this.#owner(entry);
    lchownSync(rawPath(absolute), uid, gid);
    chmodSync(rawPath(absolute), entry.mode);
    this.#setXattrs(path, entry);
    this.#implied.delete(path);
    this.#knownDirectories.add(path);
    this.#directoryTimes.set(path, entry.modifiedAtMs);
  }

  #setXattrs(path: string, entry: TarEntry): void {
    for (const [name, value] of entry.xattrs) {
      // A layer must not forge overlayfs metadata.
      if (!name.startsWith('trusted.')) {
        this.#setXattr(path, entry, { name, value: this.#xattrValue(name, value) });
      }
    }
  }

  /** Ignores unsupported attributes, which programs rarely need, except for file capabilities. */
  #setXattr(path: string, entry: TarEntry, { name, value }: { name: string; value: Uint8Array }): void {
    try {
      setXattr(this.#absolute(path), name, value);
    } catch (error: unknown) {
      const errno = String(failureCodeOf(error));
      if (!UNSUPPORTED_ERRNOS.has(errno)) {
        throw error;
      }
      if (name === CAPABILITY_XATTR && entry.type === 'file') {
        throw new SwarmError(
          'failed_precondition',
          `cannot set the file capabilities of ${JSON.stringify(path)} (${name}) on this file system (${errno}); ` +
            'put the data root on a local disk with ext4, xfs or btrfs',
          { cause: error },
        );
      }
      // Attributes of other operating systems are not reported.
      if (errno === NOT_SUPPORTED && LINUX_XATTR.test(name)) {
        this.#lostXattrs.add(name);
      }
    }
  }

  #xattrValue(name: string, value: Uint8Array): Uint8Array {
    const { idMap } = this.#options;
    return idMap === undefined || name !== CAPABILITY_XATTR
      ? value
      : capabilityToHost(value, toHostId(idMap.uids, 0) ?? 0);
  }

  /** An implied directory belongs to the container's root user. */
  #chownToRoot(path: string): void {
    const { idMap } = this.#options;
    if (idMap !== undefined) {
      lchownSync(rawPath(this.#absolute(path)), toHostId(idMap.uids, 0) ?? 0, toHostId(idMap.gids, 0) ?? 0);
    }
  }

  #lstat(path: string): Stats | undefined {
    return lstatSync(rawPath(this.#absolute(path)), { throwIfNoEntry: false });
  }

  #ensureParent(path: string): void {
    const slash = path.lastIndexOf('/');
    if (slash !== -1) {
      this.#ensureDirectory(path.slice(0, slash));
    }
  }

  #ensureDirectory(path: string): void {
    if (this.#knownDirectories.has(path)) {
      return;
    }
    this.#ensureParent(path);
    const existing = this.#lstat(path);
    const isWhiteout = this.#whiteouts.delete(path);
    if (existing === undefined || isWhiteout) {
      if (isWhiteout) {
        rmSync(rawPath(this.#absolute(path)));
      }
      mkdirSync(rawPath(this.#absolute(path)), 0o755);
      chmodSync(rawPath(this.#absolute(path)), 0o755);
      this.#chownToRoot(path);
      this.#implied.add(path);
      if (isWhiteout) {
        setXattr(this.#absolute(path), OPAQUE_XATTR, Buffer.from('y'));
      }
    }
    this.#knownDirectories.add(path);
  }
}

function toExtractError(error: unknown, entry: TarEntry): SwarmError {
  if (error instanceof SwarmError && error.code !== 'internal') {
    return error;
  }
  const code = failureCodeOf(error);
  const name = JSON.stringify(entry.path.slice(0, 300));
  return code === 'ENOSPC' || code === 'EDQUOT'
    ? noSpaceError(name, error)
    : new SwarmError('invalid_argument', `cannot unpack ${name}: ${errorMessage(error)}`, {
        cause: error,
        temporary: false,
      });
}

/** Returns the errno name of a failed system call, from Node.js or from the libc bindings. */
function failureCodeOf(error: unknown): unknown {
  return error instanceof SwarmError ? error.details['errno'] : errnoOf(error);
}
