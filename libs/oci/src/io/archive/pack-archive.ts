import { closeSync, lstatSync, openSync, readSync, type Stats } from 'node:fs';
import { decodeDevice } from '@skep/io/device';
import { rawPath, readLink, readNames } from '@skep/io/raw-path';
import { getXattr, listXattrs } from '@skep/io/syscalls';
import { capabilityToContainer } from '../../core/file-capability.ts';
import { toContainerOwner, toHostId, type IdMap } from '../../core/id-map.ts';
import { opaqueName, whiteoutName } from '../../core/layer-entry.ts';
import type { TarEntryType } from '../../core/tar-entry.ts';
import { encodeTarHeader, tarEnd, tarPadding, type TarEntryInput } from '../../core/tar-writer.ts';
import { isKernelFile } from './kernel-files.ts';

const CAPABILITY_XATTR = 'security.capability';
/** The extended attributes that each operation keeps. As in Docker, archives have no ACLs. */
const XATTRS = {
  layer: /^security\.capability$/,
  archive: /^(?:security\.capability$|user\.)/,
  copy: /^(?:security\.capability$|user\.|system\.posix_acl_)/,
};
const READ_BYTES = 256 * 1024;

export interface PackOptions {
  /** The directory that paths are relative to. Empty in a chrooted thread. */
  readonly root: string;
  /** Relative to the root. Empty for the root itself. */
  readonly path: string;
  /** The name of `path` in the archive. If empty, entries have no common prefix. */
  readonly name: string;
  /** Turn overlayfs whiteouts into `.wh.` entries. */
  readonly asLayer: boolean;
  /** Absolute paths below the root that are skipped if they are empty files or directories. */
  readonly skipEmpty?: readonly string[];
  /** Maps owners from host IDs to container IDs. */
  readonly idMap?: IdMap;
  /** Replaces all modification times. */
  readonly fixedTimeMs?: number | undefined;
  /** Later modification times are replaced by this one. */
  readonly latestTimeMs?: number | undefined;
  /** Leave out `user.*` attributes, as Docker's builders do. */
  readonly skipsUserXattrs?: boolean;
  /** Called with the size of each regular file. */
  readonly onFile?: (sizeBytes: number) => void;
}

/**
 * Synchronously generates a tar archive of a file or directory tree, sorted by name, with owners, modes, times,
 * devices, hard links and extended attributes. Sockets are skipped, because tar cannot store them. Directories
 * such as /proc stay empty.
 */
export function* packArchive(options: PackOptions): Generator<Uint8Array> {
  const links = new Map<string, string>();
  yield* packEntry(options, links, options.path, options.name);
  yield tarEnd();
}

function* packEntry(
  options: PackOptions,
  links: Map<string, string>,
  path: string,
  name: string,
): Generator<Uint8Array> {
  const absolute = `${options.root}/${path}`;
  const stats = lstatSync(rawPath(absolute));
  const type = typeOf(stats);
  if (type === undefined) {
    return;
  }
  if (options.asLayer && type === 'character-device' && stats.rdev === 0) {
    yield encodeTarHeader({ path: whiteoutName(name), type: 'file' });
    return;
  }
  const modifiedAtMs =
    options.fixedTimeMs ??
    Math.min(Math.floor(stats.mtimeMs / 1000) * 1000, options.latestTimeMs ?? Infinity);
  const xattrs = readXattrs(absolute, options.skipsUserXattrs === true ? XATTRS.layer : XATTRS.archive);
  const base = mapToContainer(
    { ...baseEntry(absolute, stats, type, name), modifiedAtMs, xattrs },
    options.idMap,
  );
  const firstName = stats.nlink > 1 && type === 'file' ? rememberLink(links, stats, name) : undefined;
  if (firstName !== undefined) {
    yield encodeTarHeader({ ...base, type: 'link', linkPath: firstName, sizeBytes: 0 });
    return;
  }
  if (type === 'file') {
    options.onFile?.(stats.size);
    yield* packFile(absolute, stats.size, base);
    return;
  }
  if (name !== '') {
    yield encodeTarHeader(base);
  }
  if (type === 'directory' && !isKernelFile(absolute, stats)) {
    yield* packChildren(options, links, path, name);
  }
}

function* packChildren(
  options: PackOptions,
  links: Map<string, string>,
  path: string,
  name: string,
): Generator<Uint8Array> {
  const absolute = `${options.root}/${path}`;
  const isOpaque = options.asLayer && getXattr(absolute, 'trusted.overlay.opaque')?.toString() === 'y';
  if (isOpaque && name !== '') {
    yield encodeTarHeader({ path: opaqueName(name), type: 'file' });
  }
  for (const child of readNames(absolute)) {
    const childPath = path === '' ? child : `${path}/${child}`;
    if (options.skipEmpty?.includes(`/${childPath}`) === true && isEmpty(`${options.root}/${childPath}`)) {
      continue;
    }
    yield* packEntry(
      options,
      links,
      childPath,
      name === '' || name === '/' ? `${name}${child}` : `${name}/${child}`,
    );
  }
}

function isEmpty(absolute: string): boolean {
  const stats = lstatSync(rawPath(absolute));
  return stats.isDirectory() ? readNames(absolute).length === 0 : stats.isFile() && stats.size === 0;
}

function baseEntry(absolute: string, stats: Stats, type: TarEntryType, name: string): TarEntryInput {
  const isDevice = type === 'character-device' || type === 'block-device';
  const { major, minor } = isDevice ? decodeDevice(stats.rdev) : { major: 0, minor: 0 };
  return {
    path: name,
    type,
    mode: stats.mode & 0o7777,
    uid: stats.uid,
    gid: stats.gid,
    sizeBytes: type === 'file' ? stats.size : 0,
    linkPath: type === 'symlink' ? readLink(absolute) : '',
    deviceMajor: major,
    deviceMinor: minor,
  };
}

/** Returns the extended attributes of a file, by default those that a copy keeps. */
export function readXattrs(absolute: string, names = XATTRS.copy): ReadonlyMap<string, Buffer> {
  const xattrs = new Map<string, Buffer>();
  for (const key of listXattrs(absolute).sort()) {
    const value = names.test(key) ? getXattr(absolute, key) : undefined;
    if (value !== undefined) {
      xattrs.set(key, value);
    }
  }
  return xattrs;
}

function mapToContainer(entry: TarEntryInput, map: IdMap | undefined): TarEntryInput {
  if (map === undefined) {
    return entry;
  }
  const { uid = 0, gid = 0 } = entry;
  const capability = entry.xattrs?.get(CAPABILITY_XATTR);
  const xattrs = new Map(entry.xattrs);
  if (capability !== undefined) {
    xattrs.set(CAPABILITY_XATTR, capabilityToContainer(capability, toHostId(map.uids, 0) ?? 0));
  }
  return { ...entry, ...toContainerOwner(map, { uid, gid }), xattrs };
}

/** Returns the first name of an inode that was already packed. Otherwise records it and returns undefined. */
function rememberLink(links: Map<string, string>, stats: Stats, name: string): string | undefined {
  const key = `${String(stats.dev)}:${String(stats.ino)}`;
  const first = links.get(key);
  if (first === undefined) {
    links.set(key, name);
  }
  return first;
}

/** Writes exactly the size in the header, even if the file grows or shrinks while it is read. */
function* packFile(absolute: string, sizeBytes: number, entry: TarEntryInput): Generator<Uint8Array> {
  const fd = openSync(rawPath(absolute), 'r');
  try {
    yield encodeTarHeader(entry);
    let remaining = sizeBytes;
    while (remaining > 0) {
      const buffer = Buffer.alloc(Math.min(READ_BYTES, remaining));
      const count = readSync(fd, buffer, 0, buffer.length, null);
      const chunk = count === 0 ? buffer : buffer.subarray(0, count);
      remaining -= chunk.length;
      yield chunk;
    }
  } finally {
    closeSync(fd);
  }
  yield tarPadding(sizeBytes);
}

function typeOf(stats: Stats): TarEntryType | undefined {
  if (stats.isFile()) {
    return 'file';
  }
  if (stats.isDirectory()) {
    return 'directory';
  }
  if (stats.isSymbolicLink()) {
    return 'symlink';
  }
  if (stats.isCharacterDevice()) {
    return 'character-device';
  }
  if (stats.isBlockDevice()) {
    return 'block-device';
  }
  return stats.isFIFO() ? 'fifo' : undefined;
}
