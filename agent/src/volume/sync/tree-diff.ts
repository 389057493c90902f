import type { KeyObject } from 'node:crypto';
import { closeSync, constants, openSync, readlinkSync, statfsSync } from 'node:fs';

import { isErrno } from '@skep/io/fs';
import type { TreeEntry, TreeRecord } from '@skep/wire';
import { encodeTreeEntry } from '@skep/wire/tree-codec';

import {
  cloneFile,
  fsPath,
  hasVanished,
  inodeKey,
  mtimeNsOf,
  readXattrs,
  startWriteback,
  statFile,
  type FileRef,
  type FileStat,
} from '../../engine/volume/disk/syscalls.ts';
import { BlockDiffer } from './block-diff.ts';
import type { CatalogItem, CatalogReader, CatalogWriter } from './catalog.ts';
import type { RecordOutput } from './record-output.ts';
import { isBelow, listChildren } from './tree-walk.ts';

const { S_IFDIR, S_IFREG, S_IFLNK, S_IFSOCK } = constants;
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK | constants.O_NOCTTY;
/** ext4, XFS, Btrfs and F2FS: they update ctime on every write, and on the first write to a clean mapped page. */
const RELIABLE_CTIME = new Set([0xef53, 0x58465342, 0x9123683e, 0xf2f52010]);
/** A file this recently changed is "racy": another write may leave its ctime as it is. */
const RACY_MS = { shared: 2000, exclusive: 20 };
const CLONE_BYTES_MIN = 4 * 1024 * 1024;
const BLANK_ENTRY: TreeEntry = {
  path: '',
  mode: 0,
  uid: 0,
  gid: 0,
  mtimeNs: 0n,
  size: 0,
  device: 0,
  linkTarget: '',
  hardLinkTo: '',
  isSparse: false,
  xattrs: [],
};

interface DiffOptions {
  readonly key: KeyObject;
  readonly base: CatalogReader;
  /** The base was written for this directory and key since the last boot, so its signatures are comparable. */
  readonly trustsSignatures: boolean;
  /** Absent for the last pass over a tree. */
  readonly catalog?: CatalogWriter;
  /** Absent for a scan, whose tree has no other writers. */
  readonly output?: RecordOutput;
  /** Where large changed files are reflinked instead of read. `list` receives their entries and previous tags. */
  readonly clones?: { readonly directoryFd: number; readonly list: CatalogWriter };
}

interface OpenDirectory {
  readonly entry: TreeEntry;
  readonly children: string[];
  isSent: boolean;
}

/** Whether `a` precedes `b` in depth-first order. */
function precedes(a: string, b: string): boolean {
  return a !== b && a.replaceAll('/', '\0') < b.replaceAll('/', '\0');
}

function isSameEntry(previous: CatalogItem | undefined, entry: Uint8Array): boolean {
  return previous !== undefined && Buffer.compare(previous.entry, entry) === 0;
}

/** `isSparse` is left false: it can differ between equal copies, so catalogs and digests omit it. */
function describe(path: string, stat: FileStat, file: FileRef): TreeEntry {
  return {
    path,
    mode: stat.mode,
    uid: stat.uid,
    gid: stat.gid,
    mtimeNs: mtimeNsOf(stat),
    size: stat.type === S_IFREG ? stat.size : 0,
    device: stat.type === constants.S_IFCHR || stat.type === constants.S_IFBLK ? stat.device : 0,
    linkTarget: stat.type === S_IFLNK ? readlinkSync(fsPath(path), 'latin1') : '',
    hardLinkTo: '',
    isSparse: false,
    xattrs: readXattrs(file),
  };
}

/** Returns undefined if the file was removed, or replaced by a symbolic link or socket. */
function openFile(path: string, flags = OPEN_FLAGS | constants.O_NOATIME): number | undefined {
  try {
    return openSync(fsPath(path), flags);
  } catch (error: unknown) {
    if (hasVanished(error) || isErrno(error, 'ENXIO')) {
      return undefined;
    }
    if (isErrno(error, 'EPERM') && flags !== OPEN_FLAGS) {
      return openFile(path, OPEN_FLAGS);
    }
    throw error;
  }
}

/**
 * One pass over the working directory: a merge join of the sorted walk with the base catalog. A path that vanishes or
 * changes type while it is visited counts as absent. The new catalog records exactly what was emitted.
 */
export class TreeDiffer {
  /** The path being visited, for error messages. */
  path = '';
  readonly #options: DiffOptions;
  readonly #base: CatalogReader;
  readonly #blocks: BlockDiffer;
  /** Other processes may change the tree during the pass. */
  readonly #isShared: boolean;
  readonly #directories: OpenDirectory[] = [];
  /** The first name of each hard-linked inode of which further names are expected. */
  readonly #firstNames = new Map<string, { path: string; isFresh: boolean; remaining: number }>();
  readonly #reliableFileSystems = new Map<number, boolean>();
  #cloneCount = 0;

  constructor(options: DiffOptions) {
    this.#options = options;
    this.#base = options.base;
    this.#blocks = new BlockDiffer(options.key);
    this.#isShared = options.output !== undefined;
  }

  /** Yields after each small step, so that the caller can send output and check for cancellation. */
  *run(): Generator<void> {
    yield* this.#visit('');
    for (let top = this.#directories.at(-1); top !== undefined; top = this.#directories.at(-1)) {
      const path = top.children.pop();
      for (let item = this.#base.item; item !== undefined; item = this.#base.item) {
        if (!(path === undefined ? isBelow(item.path, top.entry.path) : precedes(item.path, path))) {
          break;
        }
        this.#emit({ type: 'remove', path: item.path });
        this.#skipSubtree(item);
        yield;
      }
      if (path === undefined) {
        this.#directories.pop();
      } else {
        yield* this.#visit(path);
      }
      yield;
    }
  }

  /** Leaves the base item in place if the path is absent, so that `run` removes it. */
  *#visit(path: string): Generator<void> {
    this.path = path;
    const stat = statFile(path);
    if (stat === undefined || stat.type === S_IFSOCK) {
      return;
    }
    const previous = this.#base.item?.path === path ? this.#base.item : undefined;
    if (stat.type === S_IFDIR) {
      this.#enterDirectory(describe(path, stat, path), previous);
    } else if (stat.linkCount > 1 && this.#firstNames.has(inodeKey(stat))) {
      this.#visitHardLink(path, inodeKey(stat), previous);
    } else if (stat.type !== S_IFREG) {
      this.#visitSpecial(path, stat, previous);
    } else if (this.#options.trustsSignatures && previous?.signature === stat.signature) {
      this.#options.catalog?.addItem(previous);
      this.#options.catalog?.copyBlocks(this.#base);
      this.#base.nextItem();
      this.#rememberName(path, stat, false);
    } else {
      const fd = openFile(path);
      if (fd !== undefined) {
        try {
          yield* this.#visitFile(path, fd, stat, previous);
        } finally {
          closeSync(fd);
        }
      }
    }
  }

  #enterDirectory(entry: TreeEntry, previous: CatalogItem | undefined): void {
    const encoded = encodeTreeEntry(entry);
    const isChanged = !isSameEntry(previous, encoded);
    if (isChanged) {
      this.#emit({ type: 'entry', entry, isFresh: previous?.kind !== 'directory' });
    }
    this.#options.catalog?.addItem({ kind: 'directory', path: entry.path, signature: '', entry: encoded });
    this.#directories.push({ entry, children: listChildren(entry.path), isSent: isChanged });
    if (previous !== undefined) {
      this.#base.nextItem();
    }
  }

  #visitHardLink(path: string, inode: string, previous: CatalogItem | undefined): void {
    const first = this.#firstNames.get(inode);
    if (first !== undefined) {
      // A recreated first name is a new inode at the receiver, so even an unchanged link must be made again.
      this.#replace({ ...BLANK_ENTRY, path, hardLinkTo: first.path }, previous, first.isFresh);
      first.remaining -= 1;
      if (first.remaining === 0) {
        this.#firstNames.delete(inode);
      }
    }
  }

  #visitSpecial(path: string, stat: FileStat, previous: CatalogItem | undefined): void {
    let entry: TreeEntry;
    try {
      entry = describe(path, stat, path);
    } catch (error: unknown) {
      // EINVAL: no longer a symbolic link.
      if (hasVanished(error) || isErrno(error, 'EINVAL')) {
        return;
      }
      throw error;
    }
    this.#rememberName(path, stat, this.#replace(entry, previous, false));
  }

  /** Records an entry without content, and returns whether it was emitted. */
  #replace(entry: TreeEntry, previous: CatalogItem | undefined, isForced: boolean): boolean {
    const encoded = encodeTreeEntry(entry);
    const isChanged = isForced || !isSameEntry(previous, encoded);
    if (isChanged) {
      this.#emit({ type: 'entry', entry, isFresh: true });
    }
    this.#options.catalog?.addItem({ kind: 'other', path: entry.path, signature: '', entry: encoded });
    this.#skipSubtree(previous);
    return isChanged;
  }

  *#visitFile(
    path: string,
    fd: number,
    listed: FileStat,
    previous: CatalogItem | undefined,
  ): Generator<void> {
    const nowMs = Date.now();
    const stat = this.#isShared ? statFile(fd) : listed;
    if (stat?.type !== S_IFREG) {
      return;
    }
    const { catalog } = this.#options;
    const described = describe(path, stat, fd);
    const encoded = encodeTreeEntry(described);
    const entry = stat.diskBytes < stat.size ? { ...described, isSparse: true } : described;
    const isFresh = previous?.kind !== 'file';
    const base = isFresh ? undefined : this.#base;
    let isSent = false;
    const sendEntry = (): void => {
      if (!isSent) {
        isSent = true;
        this.#emit({ type: 'entry', entry, isFresh });
      }
    };
    if (!isSameEntry(previous, encoded)) {
      sendEntry();
    }
    catalog?.addItem({ kind: 'file', path, signature: this.#signatureOf(fd, stat, nowMs), entry: encoded });
    if (!this.#clone(fd, entry, base)) {
      const emit = (record: TreeRecord): void => {
        sendEntry();
        this.#options.output?.add(record);
      };
      yield* this.#blocks.diff({ fd, entry, isShared: this.#isShared, base, catalog, emit });
    }
    this.#skipSubtree(previous);
    this.#rememberName(path, stat, isFresh);
  }

  /** Returns the signature if every write after this call will change it, else an empty string. */
  #signatureOf(fd: number, stat: FileStat, nowMs: number): string {
    const isShared = this.#isShared;
    if (
      nowMs - stat.ctimeMs < (isShared ? RACY_MS.shared : RACY_MS.exclusive) ||
      !this.#hasReliableCtime(stat)
    ) {
      return '';
    }
    // A write through mmap updates ctime only if its page is clean.
    return !isShared || startWriteback(fd) ? stat.signature : '';
  }

  #hasReliableCtime(stat: FileStat): boolean {
    let isReliable = this.#reliableFileSystems.get(stat.fileSystem);
    if (isReliable === undefined) {
      try {
        isReliable = RELIABLE_CTIME.has(statfsSync(fsPath(this.path)).type >>> 0);
      } catch {
        return false;
      }
      this.#reliableFileSystems.set(stat.fileSystem, isReliable);
    }
    return isReliable;
  }

  #clone(fd: number, entry: TreeEntry, base: CatalogReader | undefined): boolean {
    const { clones } = this.#options;
    const name = String(this.#cloneCount);
    if (clones === undefined || entry.size <= CLONE_BYTES_MIN || !cloneFile(fd, clones.directoryFd, name)) {
      return false;
    }
    this.#cloneCount += 1;
    clones.list.addItem({ kind: 'file', path: name, signature: '', entry: encodeTreeEntry(entry) });
    if (base !== undefined) {
      clones.list.copyBlocks(base);
    }
    return true;
  }

  #rememberName(path: string, stat: FileStat, isFresh: boolean): void {
    if (stat.linkCount > 1) {
      this.#firstNames.set(inodeKey(stat), { path, isFresh, remaining: stat.linkCount - 1 });
    }
  }

  /** Moves the base past `item`, which is its current item, and past everything below it. */
  #skipSubtree(item: CatalogItem | undefined): void {
    if (item !== undefined) {
      do {
        this.#base.nextItem();
      } while (this.#base.item !== undefined && isBelow(this.#base.item.path, item.path));
    }
  }

  /** Emits a record after the directories that contain it, so that the receiver restores their mtimes. */
  #emit(record: TreeRecord): void {
    const { output } = this.#options;
    if (output === undefined) {
      return;
    }
    for (const directory of this.#directories) {
      if (!directory.isSent) {
        directory.isSent = true;
        output.add({ type: 'entry', entry: directory.entry, isFresh: false });
      }
    }
    output.add(record);
  }
}
