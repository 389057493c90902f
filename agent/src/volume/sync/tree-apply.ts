import {
  chmodSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  mkdirSync,
  openSync,
  symlinkSync,
} from 'node:fs';

import { isErrno } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel/errors';
import type { TreeEntry, TreeRecord } from '@skep/wire';

import {
  allocate,
  fsPath,
  makeNode,
  punchHole,
  readXattrs,
  setMtime,
  statFile,
  writeBehind,
  writeXattrs,
  type FileRef,
  type FileStat,
} from '../../engine/volume/disk/syscalls.ts';
import { isZero } from './block-diff.ts';
import { writeAt } from './catalog.ts';
import { DiskSpaceGuard } from './disk-space.ts';
import { UsageCounter, isBelow, removeTree } from './tree-walk.ts';

const { S_IFMT, S_IFDIR, S_IFREG, S_IFLNK, O_WRONLY } = constants;
const NODE_TYPES = new Set([constants.S_IFIFO, constants.S_IFCHR, constants.S_IFBLK]);
const PAGE_BYTES = 4096;
const ALLOCATE_BYTES_MIN = 1024 * 1024;
/** Large files go to disk in ranges of this size while they arrive, which leaves little for the final sync. */
const WRITE_BEHIND_BYTES = 8 * 1024 * 1024;
const ZEROS = Buffer.alloc(64 * 1024);

/** The metadata that the kernel gives to each new file of one mode in one directory. */
interface InitialMetadata {
  readonly directory: string;
  readonly requestedMode: number;
  readonly stat: Pick<FileStat, 'uid' | 'gid' | 'mode'> | undefined;
  readonly hasXattrs: boolean;
}

interface OpenFile {
  readonly fd: number;
  readonly isNew: boolean;
  readonly entry: TreeEntry;
  /** Below this offset the file may hold earlier data; the rest is known to be zero. */
  readonly keptBytes: number;
  /** The current size on disk. */
  size: number;
  /** From this offset on, disk space is allocated already. */
  allocatedFrom: number;
}

function invalid(reason: string): SwarmError {
  return new SwarmError('invalid_argument', `malformed volume data: ${reason}`);
}

function setOwner(file: FileRef, { uid, gid }: TreeEntry): void {
  if (typeof file === 'number') {
    fchownSync(file, uid, gid);
  } else {
    lchownSync(fsPath(file), uid, gid);
  }
}

function setMode(file: FileRef, mode: number): void {
  if (typeof file === 'number') {
    fchmodSync(file, mode);
  } else {
    chmodSync(fsPath(file), mode);
  }
}

/** The order matters: writes and chown clear setuid bits and capabilities, and an ACL changes the mode. */
function setMetadata(file: FileRef, entry: TreeEntry, initial?: InitialMetadata): void {
  const stat = initial?.stat ?? statFile(file);
  const needsOwner = stat?.uid !== entry.uid || stat.gid !== entry.gid;
  if (needsOwner) {
    setOwner(file, entry);
  }
  if (initial?.hasXattrs !== false || entry.xattrs.length > 0) {
    writeXattrs(file, entry.xattrs);
  }
  const mayDiffer = entry.xattrs.length > 0 || (needsOwner && (entry.mode & 0o6000) !== 0);
  if ((mayDiffer || stat?.mode !== entry.mode) && (entry.mode & S_IFMT) !== S_IFLNK) {
    setMode(file, entry.mode & 0o7777);
  }
  setMtime(file, entry.mtimeNs);
}

/** Runs `create`, and removes what is at the path if it is in the way. */
function createAt<T>(path: string, create: (target: string | Buffer) => T): T {
  try {
    return create(fsPath(path));
  } catch (error: unknown) {
    if (!isErrno(error, 'EEXIST')) {
      throw error;
    }
    removeTree(path);
    return create(fsPath(path));
  }
}

/** Applies tree records to the working directory, which must have no other writers. */
export class TreeApplier {
  /** The path being written, for error messages. */
  path = '';
  /** File contents received so far. */
  bytes = 0;
  totalBytes: number | undefined;
  readonly #space = new DiskSpaceGuard('.', 'the volume');
  /** Nested directories that get their metadata when the records have left them. */
  readonly #directories: TreeEntry[] = [];
  #file: OpenFile | undefined;
  #initial: InitialMetadata | undefined;

  apply(record: TreeRecord): void {
    switch (record.type) {
      case 'entry':
        this.#moveTo(record.entry.path);
        this.#create(record.entry, record.isFresh);
        return;
      case 'data':
        this.#write(this.#fileFor(record.offset, record.bytes.length), record.offset, record.bytes);
        return;
      case 'hole':
        this.#zero(this.#fileFor(record.offset, record.length), record.offset, record.length);
        return;
      case 'remove':
        this.#moveTo(record.path);
        removeTree(record.path);
        return;
      case 'progress':
        this.#expect(record.totalBytes);
        return;
      case 'end':
        this.#moveTo('');
        return;
      case 'chunk':
      case 'volume':
      case 'summary':
        throw invalid(`unexpected ${record.type} record`);
    }
  }

  /** Releases the open file after a failure. */
  close(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) {
      closeSync(file.fd);
    }
  }

  /** Fails early if the whole tree cannot fit. */
  #expect(totalBytes: number): void {
    if (totalBytes === 0 || totalBytes === this.totalBytes) {
      return;
    }
    this.totalBytes = totalBytes;
    if (totalBytes > this.#space.available()) {
      const present = new UsageCounter();
      present.advance(Infinity);
      this.#space.require(totalBytes - present.bytes);
    }
  }

  /** Completes the open file and the directories that do not contain `path`. */
  #moveTo(path: string): void {
    if (this.#file !== undefined) {
      const { fd, isNew, entry, size } = this.#file;
      if (size !== entry.size) {
        ftruncateSync(fd, entry.size);
      }
      setMetadata(fd, entry, isNew ? this.#initialMetadata(fd, entry) : undefined);
      this.close();
    }
    let top = this.#directories.at(-1);
    while (top !== undefined && !isBelow(path, top.path)) {
      this.path = top.path;
      setMetadata(top.path, top);
      this.#initial = undefined;
      this.#directories.pop();
      top = this.#directories.at(-1);
    }
    this.path = path;
  }

  #create(entry: TreeEntry, isFresh: boolean): void {
    const { path } = entry;
    const type = entry.mode & S_IFMT;
    if (path === '' && (type !== S_IFDIR || entry.hardLinkTo !== '')) {
      throw invalid('the root is not a directory');
    }
    this.#space.consume(PAGE_BYTES);
    if (entry.hardLinkTo !== '') {
      createAt(path, (target) => {
        linkSync(fsPath(entry.hardLinkTo), target);
      });
    } else if (type === S_IFREG) {
      this.#openFile(entry, isFresh);
    } else if (type === S_IFDIR) {
      this.#openDirectory(entry, isFresh);
    } else if (type === S_IFLNK) {
      createAt(path, (target) => {
        symlinkSync(Buffer.from(entry.linkTarget, 'latin1'), target);
      });
      setMetadata(path, entry);
    } else if (NODE_TYPES.has(type)) {
      createAt(path, () => {
        makeNode(path, entry.mode, entry.device);
      });
      setMetadata(path, entry);
    } else {
      throw invalid(`unsupported file mode ${entry.mode.toString(8)}`);
    }
  }

  #openDirectory(entry: TreeEntry, isFresh: boolean): void {
    if (isFresh || statFile(entry.path)?.type !== S_IFDIR) {
      removeTree(entry.path);
      if (entry.path !== '') {
        mkdirSync(fsPath(entry.path), 0o700);
      }
    }
    this.#directories.push(entry);
  }

  #openFile(entry: TreeEntry, isFresh: boolean): void {
    const existing = isFresh ? undefined : statFile(entry.path);
    const isKept = existing?.type === S_IFREG;
    const fd = isKept
      ? openSync(fsPath(entry.path), O_WRONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
      : createAt(entry.path, (target) =>
          openSync(target, O_WRONLY | constants.O_CREAT | constants.O_EXCL, entry.mode & 0o777),
        );
    const size = isKept ? existing.size : 0;
    const file = { fd, isNew: !isKept, entry, size, keptBytes: size, allocatedFrom: Infinity };
    this.#file = file;
    if (!entry.isSparse && entry.size >= ALLOCATE_BYTES_MIN && entry.size > size) {
      this.#space.consume(entry.size - size);
      if (allocate(fd, size, entry.size - size)) {
        file.size = entry.size;
        file.allocatedFrom = size;
      }
    }
  }

  /** Inspects only the first of a series of new files, which saves two of six system calls for a small one. */
  #initialMetadata(fd: number, { path, mode }: TreeEntry): InitialMetadata {
    const directory = path.slice(0, path.lastIndexOf('/') + 1);
    if (this.#initial?.directory !== directory || this.#initial.requestedMode !== mode) {
      this.#initial = {
        directory,
        requestedMode: mode,
        stat: statFile(fd),
        hasXattrs: readXattrs(fd).length > 0,
      };
    }
    return this.#initial;
  }

  #fileFor(offset: number, length: number): OpenFile {
    if (this.#file === undefined || offset + length > this.#file.entry.size) {
      throw invalid('content outside of a regular file');
    }
    return this.#file;
  }

  #write(file: OpenFile, offset: number, bytes: Uint8Array): void {
    this.bytes += bytes.length;
    if (!file.entry.isSparse) {
      this.#writeRange(file, offset, bytes);
      return;
    }
    const isZeroPage = (start: number): boolean => isZero(bytes.subarray(start, start + PAGE_BYTES));
    for (let start = 0; start < bytes.length;) {
      const isHole = isZeroPage(start);
      let end = start + PAGE_BYTES;
      while (end < bytes.length && isZeroPage(end) === isHole) {
        end += PAGE_BYTES;
      }
      const run = bytes.subarray(start, end);
      if (isHole) {
        this.#zero(file, offset + start, run.length);
      } else {
        this.#writeRange(file, offset + start, run);
      }
      start = end;
    }
  }

  #writeRange(file: OpenFile, offset: number, bytes: Uint8Array): void {
    if (offset < file.allocatedFrom) {
      this.#space.consume(bytes.length);
    }
    writeAt(file.fd, bytes, offset);
    const end = offset + bytes.length;
    file.size = Math.max(file.size, end);
    if (end % WRITE_BEHIND_BYTES === 0) {
      writeBehind(file.fd, end - WRITE_BEHIND_BYTES, WRITE_BEHIND_BYTES);
    }
  }

  #zero(file: OpenFile, offset: number, length: number): void {
    const end = Math.min(offset + length, file.keptBytes);
    if (end <= offset) {
      return;
    }
    if (!punchHole(file.fd, offset, end - offset)) {
      for (let start = offset; start < end; start += ZEROS.length) {
        this.#writeRange(file, start, ZEROS.subarray(0, Math.min(ZEROS.length, end - start)));
      }
    } else if (!file.entry.isSparse) {
      allocate(file.fd, offset, end - offset);
    }
  }
}
