import { constants } from 'node:fs';

import { encodeDevice } from '@skep/io/device';
import { errnoOf } from '@skep/io/fs';
import { ERRNO, errnoName, lastErrno } from '@skep/io/libc/errno';
import * as libc from '@skep/io/libc/file';
import type { TreeEntry } from '@skep/wire';

/*
 * System calls that Node lacks, or offers only without nanoseconds or byte-string names. Paths are latin1 strings,
 * relative to the working directory of the calling thread; the empty path is that directory.
 */

/** A file descriptor, or a path whose last component is not followed. */
export type FileRef = number | string;

type Call<File> = (file: File, ...values: unknown[]) => number;

function byFileRef(byFd: Call<number>, byPath: Call<string | Buffer>): Call<FileRef> {
  return (file, ...values) =>
    typeof file === 'number' ? byFd(file, ...values) : byPath(cPath(file), ...values);
}

const listxattr = byFileRef(libc.flistxattr, libc.llistxattr);
const getxattr = byFileRef(libc.fgetxattr, libc.lgetxattr);
const setxattr = byFileRef(libc.fsetxattr, libc.lsetxattr);
const removexattr = byFileRef(libc.fremovexattr, libc.lremovexattr);

const AT_EMPTY_PATH = 0x1000;
const STATX_BASIC_STATS = 0x7ff;
const SEEK_DATA = 3;
const SYNC_WRITE = 2;
const SYNC_WAIT_BEFORE_AND_WRITE = 1 | 2;
const FALLOC_KEEP_SIZE = 1;
const FALLOC_PUNCH_HOLE = 2;
const FICLONE = 0x40049409;
const O_CLOEXEC = 0o2000000;
const UTIME_OMIT = (1n << 30n) - 2n;
const NS_PER_SECOND = 1_000_000_000n;
/** SELinux labels and lineages belong to the host. XFS lists each ACL a second time as `trusted.SGI_ACL_*`. */
const COPIED_XATTR =
  /^(?:user\.|trusted\.(?!SGI_ACL_|skep\.lineage$)|security\.capability$|system\.posix_acl_(?:access|default)$)/;
const NON_ASCII = /[\u0080-\u00ff]/;
const VANISHED = new Set(['ENOENT', 'ENOTDIR', 'ELOOP']);

/** Longer than PATH_MAX, so that the kernel rejects a path that was truncated to fit. */
const pathBuffer = Buffer.alloc(8192);
const statBuffer = Buffer.alloc(256);
const statView = new DataView(statBuffer.buffer);
const xattrBuffer = Buffer.alloc(65_536);
const times = new BigInt64Array([0n, UTIME_OMIT, 0n, 0n]);
const EMPTY_STRING = Buffer.alloc(1);

function cPath(path: string): string | Buffer {
  if (path !== '' && !NON_ASCII.test(path)) {
    return path;
  }
  pathBuffer[pathBuffer.write(path === '' ? '.' : path, 0, pathBuffer.length - 1, 'latin1')] = 0;
  return pathBuffer;
}

function cString(text: string): Buffer {
  return Buffer.from(`${text}\0`, 'latin1');
}

function systemError(call: string, code = errnoName()): Error {
  return Object.assign(new Error(`${call} failed: ${code}`), { code });
}

/** Whether a call failed because the path was removed or replaced. */
export function hasVanished(error: unknown): boolean {
  return VANISHED.has(errnoOf(error));
}

/** Converts a path for `node:fs`. */
export function fsPath(path: string): string | Buffer {
  if (path === '') {
    return '.';
  }
  return NON_ASCII.test(path) ? Buffer.from(path, 'latin1') : path;
}

export interface FileStat {
  /** The `S_IFMT` bits of `mode`. */
  readonly type: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly linkCount: number;
  readonly size: number;
  readonly diskBytes: number;
  readonly ctimeMs: number;
  readonly mtimeSeconds: number;
  readonly mtimeNanos: number;
  /** `st_dev`. */
  readonly fileSystem: number;
  /** `st_rdev`. */
  readonly device: number;
  /** Inode number, size, ctime and mtime as a byte string. It changes when the file does. */
  readonly signature: string;
}

function int64(offset: number): number {
  return statView.getInt32(offset + 4, true) * 2 ** 32 + statView.getUint32(offset, true);
}

function deviceAt(offset: number): number {
  return encodeDevice({
    major: statView.getUint32(offset, true),
    minor: statView.getUint32(offset + 4, true),
  });
}

/** statx(2), whose result has the same layout on every architecture. Returns undefined for a missing path. */
export function statFile(file: FileRef): FileStat | undefined {
  const result =
    typeof file === 'number'
      ? libc.statx(file, EMPTY_STRING, AT_EMPTY_PATH, STATX_BASIC_STATS, statBuffer)
      : libc.statx(libc.AT_FDCWD, cPath(file), libc.AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, statBuffer);
  if (result < 0) {
    const code = errnoName();
    if (VANISHED.has(code)) {
      return undefined;
    }
    throw systemError('statx', code);
  }
  const mode = statView.getUint16(28, true);
  // Moves inode number and size next to ctime and mtime, over the unused birth time.
  statBuffer.copyWithin(80, 32, 48);
  return {
    type: mode & constants.S_IFMT,
    mode,
    uid: statView.getUint32(20, true),
    gid: statView.getUint32(24, true),
    linkCount: statView.getUint32(16, true),
    size: int64(40),
    diskBytes: int64(48) * 512,
    ctimeMs: int64(96) * 1000 + statView.getUint32(104, true) / 1e6,
    mtimeSeconds: int64(112),
    mtimeNanos: statView.getUint32(120, true),
    fileSystem: deviceAt(136),
    device: deviceAt(128),
    signature: statBuffer.toString('latin1', 80, 128),
  };
}

/** Identifies the inode among those of all mounted file systems. */
export function inodeKey(stat: FileStat): string {
  return `${String(stat.fileSystem)}:${stat.signature.slice(0, 8)}`;
}

export function mtimeNsOf(stat: FileStat): bigint {
  return BigInt(stat.mtimeSeconds) * NS_PER_SECOND + BigInt(stat.mtimeNanos);
}

export function setMtime(file: FileRef, mtimeNs: bigint): void {
  const nanos = ((mtimeNs % NS_PER_SECOND) + NS_PER_SECOND) % NS_PER_SECOND;
  times[2] = (mtimeNs - nanos) / NS_PER_SECOND;
  times[3] = nanos;
  const result =
    typeof file === 'number'
      ? libc.futimens(file, times)
      : libc.utimensat(libc.AT_FDCWD, cPath(file), times, libc.AT_SYMLINK_NOFOLLOW);
  if (result < 0) {
    throw systemError('utimensat');
  }
}

function xattrNames(file: FileRef): string[] {
  // Asking for the size first saves the kernel a 64 KiB allocation for each file without attributes.
  let length = listxattr(file, null, 0);
  if (length > 0) {
    length = listxattr(file, xattrBuffer, xattrBuffer.length);
  }
  if (length > 0) {
    const names = xattrBuffer.toString('latin1', 0, length - 1).split('\0');
    return names.filter((name) => COPIED_XATTR.test(name)).sort();
  }
  if (length < 0 && !isUnsupported() && !VANISHED.has(errnoName())) {
    throw systemError('listxattr');
  }
  return [];
}

function isUnsupported(): boolean {
  return lastErrno() === ERRNO.EOPNOTSUPP;
}

/** Returns the extended attributes that are part of a copy, sorted by name. */
export function readXattrs(file: FileRef): TreeEntry['xattrs'] {
  const xattrs: [string, Uint8Array][] = [];
  for (const name of xattrNames(file)) {
    const length = getxattr(file, cString(name), xattrBuffer, xattrBuffer.length);
    if (length >= 0) {
      xattrs.push([name, new Uint8Array(xattrBuffer.subarray(0, length))]);
    } else if (errnoName() !== 'ENODATA' && !VANISHED.has(errnoName())) {
      throw systemError(`reading the extended attribute ${name}`);
    }
  }
  return xattrs;
}

/** Sets exactly these extended attributes, and removes others such as inherited ACLs. */
export function writeXattrs(file: FileRef, xattrs: TreeEntry['xattrs']): void {
  for (const name of xattrNames(file)) {
    if (!xattrs.some(([wanted]) => wanted === name) && removexattr(file, cString(name)) < 0) {
      throw systemError(`removing the extended attribute ${name}`);
    }
  }
  for (const [name, value] of xattrs) {
    if (COPIED_XATTR.test(name) && setxattr(file, cString(name), value, value.length, 0) < 0) {
      throw systemError(`setting the extended attribute ${name}`);
    }
  }
}

export function makeNode(path: string, mode: number, device: number): void {
  if (libc.mknod(cPath(path), mode, device) < 0) {
    throw systemError('mknod');
  }
}

/** Returns the first offset from `offset` on that is not in a hole, or Infinity. Waits for a write in progress. */
export function seekData(fd: number, offset: number): number {
  const found = libc.lseek(fd, offset, SEEK_DATA);
  if (found >= 0) {
    return found;
  }
  return errnoName() === 'ENXIO' ? Infinity : offset;
}

/** Starts writeback of all dirty pages, which write-protects them in every mapping. Returns whether it succeeded. */
export function startWriteback(fd: number): boolean {
  return libc.syncFileRange(fd, 0, 0, SYNC_WAIT_BEFORE_AND_WRITE) === 0;
}

/** Starts to write a range to disk, and does not wait. */
export function writeBehind(fd: number, offset: number, length: number): void {
  libc.syncFileRange(fd, offset, length, SYNC_WRITE);
}

function tryFallocate(fd: number, mode: number, offset: number, length: number): boolean {
  while (libc.fallocate(fd, mode, offset, length) < 0) {
    if (isUnsupported()) {
      return false;
    }
    if (errnoName() !== 'EINTR') {
      throw systemError('fallocate');
    }
  }
  return true;
}

/** Allocates disk space for a range. Returns false if the file system cannot. */
export function allocate(fd: number, offset: number, length: number): boolean {
  return tryFallocate(fd, 0, offset, length);
}

/** Deallocates a range. Returns false if the file system cannot. */
export function punchHole(fd: number, offset: number, length: number): boolean {
  return tryFallocate(fd, FALLOC_PUNCH_HOLE | FALLOC_KEEP_SIZE, offset, length);
}

/** Creates a reflink of `fd` in a directory, which may be outside the chroot. Returns whether it succeeded. */
export function cloneFile(fd: number, directoryFd: number, name: string): boolean {
  const clone = libc.openat(
    directoryFd,
    name,
    constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | O_CLOEXEC,
    0o600,
  );
  if (clone < 0) {
    return false;
  }
  const isCloned = libc.ioctl(clone, FICLONE, fd) === 0;
  libc.close(clone);
  return isCloned;
}
