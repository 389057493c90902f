import { posix } from 'node:path';
import type { Readable } from 'node:stream';

import { SwarmError } from '@skep/kernel';
import { decompressArchive, type ArchivePool, type ConfinedStat, type IdMap } from '@skep/oci';

import type { PathStat } from '../../api/container-api.ts';

const S_IFMT = 0o170000;
const S_IFDIR = 0o040000;

/** The root directory for archive operations on a container. */
export interface ArchiveRoot {
  readonly containerName: string;
  /** The container's mounted root filesystem, or /proc/<pid>/root while it runs. */
  readonly root: string;
  /** Maps the container's user and group IDs to the host's. */
  readonly idMap?: IdMap;
  /** The mount point in the container, if `root` is a volume or another mount. */
  readonly mountedAt?: string;
  readonly isReadOnly?: boolean;
  /** Whether a resolved path of the running container is on a read-only mount. */
  readonly isReadOnlyAt?: (path: string) => boolean;
}

/** Stats a path without following a final symbolic link. */
export async function statArchivePath(pool: ArchivePool, at: ArchiveRoot, path: string): Promise<PathStat> {
  return toPathStat(at, path, await find(pool, at, path));
}

/** Returns a path as a tar stream. The top-level entry is the path's base name, as `docker cp` expects. */
export async function getArchive(
  pool: ArchivePool,
  at: ArchiveRoot,
  path: string,
): Promise<{ stat: PathStat; tar: Readable }> {
  const stat = await find(pool, at, path);
  const clean = posix.normalize(`/${path}`);
  const isContentOnly = path.endsWith('/.') || clean === '/';
  const base = posix.basename(clean);
  if (clean.replace(/(.)\/$/, '$1') === at.mountedAt) {
    const packRoot = { kind: 'pack', root: at.root, path: '/', asLayer: false, ...mapOf(at) } as const;
    const tar = pool.pack({ ...packRoot, name: isContentOnly ? '.' : base });
    return { stat: toPathStat(at, path, stat), tar };
  }
  const parent = pathInRoot(at, isContentOnly ? clean : posix.dirname(clean));
  const [directory] = await pool.stat({ kind: 'stat', root: at.root, paths: [parent] });
  const real = isContentOnly
    ? (directory?.resolvedPath ?? pathInRoot(at, clean))
    : posix.join(directory?.resolvedPath ?? parent, base);
  const name = isContentOnly ? (clean === '/' ? '' : '.') : base;
  const tar = pool.pack({ kind: 'pack', root: at.root, path: real, name, asLayer: false, ...mapOf(at) });
  return { stat: toPathStat(at, path, stat), tar };
}

/** Unpacks a tar into a directory of the container. */
export async function putArchive(
  pool: ArchivePool,
  at: ArchiveRoot,
  request: {
    readonly path: string;
    readonly tar: Readable;
    readonly noOverwriteDirNonDir: boolean;
    readonly owner?: { readonly uid: number; readonly gid: number };
  },
): Promise<void> {
  if (at.isReadOnly === true) {
    throw new SwarmError('permission_denied', 'mounted volume is marked read-only');
  }
  const stat = await find(pool, at, request.path);
  const directory = stat.resolvedPath;
  const [target] =
    directory === '' ? [] : await pool.stat({ kind: 'stat', root: at.root, paths: [directory] });
  if (target === undefined || (target.mode & S_IFMT) !== S_IFDIR) {
    throw new SwarmError('invalid_argument', 'extraction point is not a directory');
  }
  if (at.mountedAt === undefined && at.isReadOnlyAt?.(directory) === true) {
    throw new SwarmError('permission_denied', `${directory} is on a read-only mount of the container`);
  }
  await pool.unpack(
    {
      kind: 'unpack',
      root: at.root,
      directory,
      asLayer: false,
      noOverwriteDirNonDir: request.noOverwriteDirNonDir,
      ...mapOf(at),
      ...(request.owner === undefined ? {} : { owner: request.owner }),
    },
    { input: await decompressArchive(request.tar) },
  );
}

function mapOf({ idMap }: ArchiveRoot): { readonly idMap?: IdMap } {
  return idMap === undefined ? {} : { idMap };
}

async function find(pool: ArchivePool, at: ArchiveRoot, path: string): Promise<ConfinedStat> {
  const clean = pathInRoot(at, posix.normalize(`/${path}`));
  const [stat] = await pool.stat({ kind: 'stat', root: at.root, paths: [clean] });
  if (stat === undefined) {
    throw new SwarmError('not_found', `Could not find the file ${path} in container ${at.containerName}`);
  }
  return stat;
}

/** Converts a container path to a path below `root`. */
function pathInRoot({ mountedAt }: ArchiveRoot, clean: string): string {
  return mountedAt === undefined ? clean : `/${clean.slice(mountedAt.length).replace(/^\//, '')}`;
}

function toPathStat({ mountedAt = '' }: ArchiveRoot, path: string, stat: ConfinedStat): PathStat {
  const base = posix.basename(posix.normalize(`/${path}`));
  return {
    name: base === '' ? '/' : base,
    sizeBytes: stat.sizeBytes,
    mode: stat.mode,
    modifiedAtMs: Math.round(stat.modifiedAtMs),
    // Clients follow links themselves and want an absolute target.
    linkTarget: stat.linkTarget === '' ? '' : `${mountedAt}${stat.resolvedPath}`,
  };
}
