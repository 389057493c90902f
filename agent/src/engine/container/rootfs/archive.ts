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
  /** The container's root filesystem with its mounts: /proc/<pid>/root while it runs. */
  readonly root: string;
  /** Maps the container's user and group IDs to the host's. */
  readonly idMap?: IdMap;
  /** Returns the error message for a resolved path that is on a read-only mount. */
  readonly readOnlyErrorAt?: (path: string) => string | undefined;
}

/** Stats a path without following a final symbolic link. */
export async function statArchivePath(pool: ArchivePool, at: ArchiveRoot, path: string): Promise<PathStat> {
  return toPathStat(path, await find(pool, at, path));
}

/** Returns a path as a tar stream. The top-level entry is the path's base name, as `docker cp` expects. */
export async function getArchive(
  pool: ArchivePool,
  at: ArchiveRoot,
  path: string,
): Promise<{ stat: PathStat; tar: Readable }> {
  const stat = await find(pool, at, path);
  if (stat.isKernelFile) {
    throw new SwarmError(
      'invalid_argument',
      `cannot copy ${path}: the kernel generates its content; use exec to read it with cat`,
    );
  }
  const pathStat = toPathStat(path, stat);
  const source = stat.linkTarget === '' ? stat.resolvedPath : absolutePath(path);
  const tar = pool.pack({
    kind: 'pack',
    root: at.root,
    path: source,
    name: pathStat.name,
    asLayer: false,
    ...mapOf(at),
  });
  return { stat: pathStat, tar };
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
  const stat = await find(pool, at, request.path);
  const directory = stat.resolvedPath;
  const [target] = await pool.stat({ kind: 'stat', root: at.root, paths: [directory] });
  if (target === undefined || (target.mode & S_IFMT) !== S_IFDIR) {
    throw new SwarmError('invalid_argument', 'extraction point is not a directory');
  }
  const readOnlyError = at.readOnlyErrorAt?.(directory);
  if (readOnlyError !== undefined) {
    throw new SwarmError('permission_denied', readOnlyError);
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
  const [stat] = await pool.stat({ kind: 'stat', root: at.root, paths: [absolutePath(path)] });
  if (stat === undefined) {
    throw new SwarmError('not_found', `Could not find the file ${path} in container ${at.containerName}`);
  }
  return stat;
}

/** Keeps a trailing `/` or `/.`, which requires a directory and follows a final symbolic link. */
function absolutePath(path: string): string {
  const clean = posix.normalize(`/${path}`);
  return posix.basename(path) === '.' ? `${clean}/.` : clean;
}

function toPathStat(path: string, stat: ConfinedStat): PathStat {
  const base = posix.basename(absolutePath(path));
  return {
    name: base === '' ? '/' : base,
    sizeBytes: stat.sizeBytes,
    mode: stat.mode,
    modifiedAtMs: Math.round(stat.modifiedAtMs),
    // Clients follow links themselves and want an absolute target.
    linkTarget: stat.linkTarget === '' ? '' : stat.resolvedPath,
  };
}
