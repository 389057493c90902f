import { close, closeSync, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { promisify } from 'node:util';

import { Mutex } from '@skep/io/concurrency';
import { isErrno } from '@skep/io/fs';
import { callInBackground, errnoName } from '@skep/io/libc/errno';
import { close as nativeClose, fcntl, openat2 } from '@skep/io/libc/file';
import { mount as nativeMount, statvfs, umount2 } from '@skep/io/libc/mount';
import { connect, recv, send, socket } from '@skep/io/libc/socket';
import { SwarmError } from '@skep/kernel';

export const MS_RDONLY = 1;
export const MS_NOSUID = 2;
export const MS_NODEV = 4;
export const MS_NOEXEC = 8;
export const MS_BIND = 4096;
export const MS_PRIVATE = 1 << 18;

const MNT_DETACH = 2;
const AF_UNIX = 1;
const AF_NETLINK = 16;
const SOCK_RAW = 3;
const MSG_DONTWAIT = 0x40;
const RESPONSE_BYTES_MAX = 8192;
const SOCK_SEQPACKET = 5;
const SOCK_CLOEXEC = 0o2000000;
const SUN_PATH_BYTES_MAX = 107;
const F_DUPFD_CLOEXEC = 1030;

const CHUNK_BYTES = 16 * 1024;
const O_PATH = 0o10000000;
const O_CLOEXEC = 0o2000000;
const RESOLVE_NO_MAGICLINKS = 0x02;
const RESOLVE_IN_ROOT = 0x10;
/** With ENOSYS, so that containers with a numeric user still start before Linux 5.6, which added openat2. */
const MISSING_ERRNOS: readonly string[] = ['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', 'ENOSYS'];
/** An attempt takes microseconds. */
const OPEN_ATTEMPTS_MAX = 1000;

/** The per-mount flags of statvfs(3), with their mount(8) names. */
const MOUNT_FLAG_NAMES: readonly (readonly [number, string])[] = [
  [1, 'ro'],
  [2, 'nosuid'],
  [4, 'nodev'],
  [8, 'noexec'],
  [1024, 'noatime'],
  [2048, 'nodiratime'],
];
/** The flags that {@link mountFlagsOf} reports. */
export const KEPT_FLAGS: readonly string[] = MOUNT_FLAG_NAMES.map(([, name]) => name);
/** The offset of `f_flag` in struct statvfs on 64-bit Linux. */
const STATVFS_FLAG_OFFSET = 72;
const STATVFS_BYTES = 256;

export interface MountRequest {
  readonly source: string;
  readonly target: string;
  readonly type: string;
  readonly flags?: number;
  /** Filesystem options, at most one page. */
  readonly data?: string;
}

/** mount(2). */
export function mount(request: MountRequest): void {
  const { source, target, type, flags = 0, data = null } = request;
  if (nativeMount(source, target, type, flags, data) !== 0) {
    throw mountError(request, errnoName());
  }
}

/** mount(2) on another thread, for network filesystems that can block for minutes. */
export async function mountInBackground(request: MountRequest): Promise<void> {
  const { source, target, type, flags = 0, data = null } = request;
  const { result, errno } = await callInBackground(nativeMount, source, target, type, flags, data);
  if (result !== 0) {
    throw mountError(request, errnoName(errno));
  }
}

function mountError({ type, target }: MountRequest, errno: string): SwarmError {
  return new SwarmError('internal', `mounting ${type} on ${target} failed: ${errno}`, { details: { errno } });
}

/** umount2(2). A busy mount is detached lazily. Succeeds if the target is not mounted or does not exist. */
export function unmount(target: string): void {
  const code = umount2(target, 0) === 0 ? '' : errnoName();
  detachBusy(target, code);
}

/** Serializes unmounts, which would only contend in the kernel. */
const unmounting = new Mutex();

/** {@link unmount} on another thread. Removing the last mount of a filesystem blocks until it is synced. */
export async function unmountInBackground(target: string): Promise<void> {
  const { result, errno } = await unmounting.run(() => callInBackground(umount2, target, 0));
  detachBusy(target, result === 0 ? '' : errnoName(errno));
}

/**
 * Closes the descriptor that holds the last reference to a mount. Like {@link unmountInBackground}, this can block on a
 * sync.
 */
export function closeInBackground(fd: number): Promise<void> {
  return unmounting.run(() => promisify(close)(fd));
}

function detachBusy(target: string, code: string): void {
  if (code === '' || code === 'EINVAL' || code === 'ENOENT') {
    return;
  }
  if (umount2(target, MNT_DETACH) !== 0 && errnoName() !== 'EINVAL') {
    throw new SwarmError('internal', `unmounting ${target} failed: ${errnoName()}`);
  }
}

/** Returns the flags of the mount that contains `path`, as mount(8) options such as `ro`, `nosuid` and `noexec`. */
export function mountFlagsOf(path: string): readonly string[] {
  const buffer = Buffer.alloc(STATVFS_BYTES);
  if (statvfs(path, buffer) !== 0) {
    throw new SwarmError('internal', `failed to inspect the mount at ${path}: ${errnoName()}`);
  }
  const flags = Number(buffer.readBigUInt64LE(STATVFS_FLAG_OFFSET));
  return MOUNT_FLAG_NAMES.filter(([bit]) => (flags & bit) !== 0).map(([, name]) => name);
}

/** Connects to a SOCK_SEQPACKET Unix socket and returns its descriptor. The path may have any length. */
export function connectSeqPacket(directory: string, name: string): number {
  const directoryFd = openSync(directory, 'r');
  const fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  try {
    // The kernel limits socket paths to 107 bytes; a path through the open directory is always short.
    const path = Buffer.from(`/proc/self/fd/${String(directoryFd)}/${name}`);
    const address = Buffer.alloc(2 + SUN_PATH_BYTES_MAX + 1);
    address.writeUInt16LE(AF_UNIX, 0);
    path.copy(address, 2);
    if (fd < 0 || connect(fd, address, 2 + path.length + 1) !== 0) {
      const code = errnoName();
      nativeClose(fd);
      throw new SwarmError('unavailable', `cannot attach to the container: ${code}`, {
        details: { errno: code },
      });
    }
    return fd;
  } finally {
    closeSync(directoryFd);
  }
}

/** Sends one netlink(7) request and returns the first response, or an empty buffer if there is none. */
export function exchangeNetlink(protocol: number, request: Buffer): Buffer {
  const fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
  if (fd < 0) {
    return Buffer.alloc(0);
  }
  try {
    const response = Buffer.alloc(RESPONSE_BYTES_MAX);
    // The kernel queues its response before `send` returns.
    const sent = send(fd, request, request.length, 0);
    const length = sent < 0 ? -1 : recv(fd, response, response.length, MSG_DONTWAIT);
    return response.subarray(0, Math.max(0, length));
  } finally {
    nativeClose(fd);
  }
}

/** Duplicates a descriptor with close-on-exec. */
export function duplicate(fd: number): number {
  const copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (copy < 0) {
    throw new SwarmError('resource_exhausted', `failed to duplicate a file descriptor: ${errnoName()}`);
  }
  return copy;
}

/**
 * Opens `path` as if `root` were `/` (openat2 with RESOLVE_IN_ROOT), so that `..` and symbolic links cannot escape.
 * Returns undefined if the path resolves to no file.
 * @throws SwarmError with `details.errno` for any other failure.
 */
function openInRoot(root: string, path: string, flags: number): number | undefined {
  const rootFd = openSync(root, 'r');
  try {
    const how = Buffer.alloc(24);
    how.writeBigUInt64LE(BigInt(flags | O_CLOEXEC), 0);
    how.writeBigUInt64LE(BigInt(RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS), 16);
    for (let attempt = 1; ; attempt += 1) {
      const fd = openat2(rootFd, path, how, how.length);
      if (fd >= 0) {
        return fd;
      }
      const errno = errnoName();
      if (MISSING_ERRNOS.includes(errno)) {
        return undefined;
      }
      // The kernel returns EAGAIN if a rename or mount anywhere on the host races with the resolution of `..`.
      if (errno !== 'EAGAIN' || attempt === OPEN_ATTEMPTS_MAX) {
        throw new SwarmError('internal', `failed to open ${path} in ${root}: ${errno}`, {
          details: { errno },
        });
      }
    }
  } finally {
    closeSync(rootFd);
  }
}

/** Opens `path` inside `root` with O_PATH. The caller closes the descriptor; undefined if the path is missing. */
export function openPathInRoot(root: string, path: string): number | undefined {
  return openInRoot(root, path, O_PATH);
}

export function existsInRoot(root: string, path: string): boolean {
  const fd = openInRoot(root, path, O_PATH);
  if (fd === undefined) {
    return false;
  }
  closeSync(fd);
  return true;
}

/** Stats `path` inside `root`. Returns undefined if it does not exist. */
export function statInRoot(root: string, path: string): Stats | undefined {
  const fd = openInRoot(root, path, O_PATH);
  if (fd === undefined) {
    return undefined;
  }
  try {
    return fstatSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Reads up to `bytesMax` of a file inside `root`. Returns an empty string if it does not exist. */
export function readInRoot(root: string, path: string, bytesMax: number): string {
  const fd = openInRoot(root, path, 0o4000);
  if (fd === undefined) {
    return '';
  }
  try {
    // Read in chunks: most of these files are tiny, and allocating `bytesMax` would cost more than the read.
    const chunks: Buffer[] = [];
    for (let remaining = bytesMax; remaining > 0;) {
      const chunk = Buffer.allocUnsafe(Math.min(remaining, CHUNK_BYTES));
      const count = readSync(fd, chunk, 0, chunk.length, null);
      if (count === 0) {
        break;
      }
      chunks.push(chunk.subarray(0, count));
      remaining -= count;
    }
    return Buffer.concat(chunks).toString('utf8');
  } catch (error: unknown) {
    // A directory reads as an empty file.
    if (isErrno(error, 'EISDIR')) {
      return '';
    }
    throw error;
  } finally {
    closeSync(fd);
  }
}
