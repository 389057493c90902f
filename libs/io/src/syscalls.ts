import { SwarmError } from '@skep/kernel';
import { encodeDevice } from './device.ts';
import { ERRNO, callInBackground, errnoName, lastErrno } from './libc/errno.ts';
import {
  AT_FDCWD,
  AT_SYMLINK_NOFOLLOW,
  lgetxattr,
  llistxattr,
  lsetxattr,
  mknod,
  statx,
  syncfs,
} from './libc/file.ts';
import { chdir, chroot, fchdir, unshare } from './libc/mount.ts';
import { rawPath, type RawPath } from './raw-path.ts';

/*
 * File system calls that Node.js does not provide. Except for `syncFilesystem`, they run on the calling thread, so they
 * respect a per-thread chroot.
 */

const CLONE_FS = 0x200;
const STATX_ATTR_MOUNT_ROOT = 0x2000n;
const XATTR_BYTES_MAX = 65536;

export const S_IFIFO = 0o010000;
export const S_IFCHR = 0o020000;
export const S_IFBLK = 0o060000;

function cPath(path: string): RawPath {
  return path.isWellFormed() ? path : rawPath(`${path}\0`);
}

function check(result: number, call: string, path: string): void {
  if (result < 0) {
    const code = errnoName();
    throw new SwarmError('internal', `${call} failed for ${path}: ${code}`, { details: { errno: code } });
  }
}

/** Creates a device node or FIFO (mknod(2)). `mode` includes the file type. */
export function makeNode(path: string, mode: number, device: { major: number; minor: number }): void {
  check(mknod(cPath(path), mode, encodeDevice(device)), 'mknod', path);
}

/** Whether a file or directory is mounted at a path. Always false before Linux 5.8. */
export function isMountPoint(path: string): boolean {
  const stat = Buffer.alloc(256);
  check(statx(AT_FDCWD, cPath(path), AT_SYMLINK_NOFOLLOW, 0, stat), 'statx', path);
  return (stat.readBigUInt64LE(8) & STATX_ATTR_MOUNT_ROOT) !== 0n;
}

/** lsetxattr(2). */
export function setXattr(path: string, name: string, value: Uint8Array): void {
  check(lsetxattr(cPath(path), name, value, value.length, 0), `setting ${name}`, path);
}

/** lgetxattr(2). Returns undefined if the attribute does not exist. */
export function getXattr(path: string, name: string): Buffer | undefined {
  const value = Buffer.alloc(256);
  let length = lgetxattr(cPath(path), name, value, value.length);
  if (length >= 0) {
    return value.subarray(0, length);
  }
  if (lastErrno() !== ERRNO.ERANGE) {
    return undefined;
  }
  const large = Buffer.alloc(XATTR_BYTES_MAX);
  length = lgetxattr(cPath(path), name, large, large.length);
  return length < 0 ? undefined : Buffer.from(large.subarray(0, length));
}

/** llistxattr(2). Returns an empty list if the file system has no xattr support. */
export function listXattrs(path: string): string[] {
  // Most files have none, so the size is requested first.
  if (llistxattr(cPath(path), null, 0) <= 0) {
    return [];
  }
  const list = Buffer.alloc(XATTR_BYTES_MAX);
  const length = llistxattr(cPath(path), list, list.length);
  return length <= 0
    ? []
    : list
        .subarray(0, length - 1)
        .toString()
        .split('\0');
}

/** Gives the calling thread a private root and working directory. */
export function unshareFilesystem(): void {
  check(unshare(CLONE_FS), 'unshare', 'the file system root');
}

/** Changes the root of the calling thread. Requires an earlier {@link unshareFilesystem}. */
export function chrootThread(directory: string): void {
  check(chdir(directory), 'chdir', directory);
  check(chroot('.'), 'chroot', directory);
}

/** Restores the root that `rootFd` refers to. */
export function restoreRoot(rootFd: number): void {
  check(fchdir(rootFd), 'fchdir', '/');
  check(chroot('.'), 'chroot', '/');
}

/** Runs syncfs(2) in the thread pool. */
export async function syncFilesystem(fd: number): Promise<void> {
  const { result, errno } = await callInBackground(syncfs, fd);
  if (result < 0) {
    const code = errnoName(errno);
    throw new SwarmError('internal', `syncfs failed: ${code}`, { details: { errno: code } });
  }
}
