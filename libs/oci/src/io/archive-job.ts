import type { IdMap } from '../core/id-map.ts';

/** Work that must not see anything outside `root`, done by a thread that is confined to it. */
export type ArchiveJob =
  | UnpackJob
  | PackJob
  | StatJob
  | ListJob
  | ContentJob
  | ReplaceJob
  | ResolveOwnerJob
  | AdjustJob;

/** Unpacks an archive (plain, gzip or zstd) into `directory` below `root`. */
export interface UnpackJob {
  readonly kind: 'unpack';
  readonly root: string;
  /** Relative to `root`; must be an existing directory. */
  readonly directory: string;
  /** Absolute path of the archive outside of `root`; absent: the bytes come as the job's input. */
  readonly archivePath?: string;
  readonly asLayer: boolean;
  readonly noOverwriteDirNonDir?: boolean;
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** The archive's owners are those of a container with this map. */
  readonly idMap?: IdMap;
  readonly bytesMax?: number;
  readonly entriesMax?: number;
}

export interface UnpackResult {
  /** sha256 of the archive's uncompressed bytes. */
  readonly diffId: string;
  readonly sizeBytes: number;
  readonly entryCount: number;
  readonly impliedDirectories: readonly string[];
  /** Names of extended attributes that the file system cannot keep. */
  readonly lostXattrs: readonly string[];
}

/** Packs `path` below `root`; the bytes are the job's output. */
export interface PackJob {
  readonly kind: 'pack';
  readonly root: string;
  readonly path: string;
  readonly name: string;
  readonly asLayer: boolean;
  /** Absolute paths below the root that are left out when they are empty files or directories. */
  readonly skipEmpty?: readonly string[];
  /** Replaces all modification times. */
  readonly fixedTimeMs?: number | undefined;
  /** Owners go into the archive as the container with this map sees them. */
  readonly idMap?: IdMap;
}

/** Looks at paths below `root` without following a symbolic link at the end. */
export interface StatJob {
  readonly kind: 'stat';
  readonly root: string;
  readonly paths: readonly string[];
}

export interface ConfinedStat {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly sizeBytes: number;
  readonly modifiedAtMs: number;
  /** Text of a symbolic link, else empty. */
  readonly linkTarget: string;
  /** The path with all symbolic links followed, relative to the root, with a leading slash; empty when it dangles. */
  readonly resolvedPath: string;
}

/** Tells what is in a folder below `root`. */
export interface ListJob {
  readonly kind: 'list';
  readonly root: string;
  readonly path: string;
  readonly entriesMax: number;
}

export interface FolderContent {
  /** By name. */
  readonly entries: readonly (Omit<ConfinedStat, 'resolvedPath'> & { readonly name: string })[];
  /** There are more than were asked for. */
  readonly isCut: boolean;
}

/** Reads a regular file below `root`, of any size; the bytes are the job's output. */
export interface ContentJob {
  readonly kind: 'content';
  readonly root: string;
  readonly path: string;
}

/**
 * Writes the job's input to a file below `root`. It takes the place of one that is there when all has come, and has the
 * owner and mode of that one, else the owner of its folder.
 */
export interface ReplaceJob {
  readonly kind: 'replace';
  readonly root: string;
  readonly path: string;
}

/** Reads files such as `/etc/passwd` below `root`; undefined where there is none. */
export interface ResolveOwnerJob {
  readonly kind: 'read';
  readonly root: string;
  readonly paths: readonly string[];
  readonly bytesMax: number;
}

/** Makes directories and sets owner, mode and time of existing ones below `root`. */
export interface AdjustJob {
  readonly kind: 'adjust';
  readonly root: string;
  readonly directories: readonly {
    readonly path: string;
    readonly mode: number;
    readonly uid: number;
    readonly gid: number;
    readonly modifiedAtMs?: number;
  }[];
}
