import type { IdMap } from '../../core/id-map.ts';
import type { PackOptions } from './pack-archive.ts';

/** A job that runs in a thread chrooted to `root`. */
export type ArchiveJob =
  | UnpackJob
  | PackJob
  | StatJob
  | ListJob
  | ContentJob
  | ReplaceJob
  | ReadFilesJob
  | AdjustJob;

/** Unpacks an archive (plain, gzip or zstd) into `directory` below `root`. */
export interface UnpackJob {
  readonly kind: 'unpack';
  readonly root: string;
  /** Relative to `root`; must be an existing directory. */
  readonly directory: string;
  /** Absolute path of the archive, outside `root`. If absent, the archive is the job's input. */
  readonly archivePath?: string;
  readonly asLayer: boolean;
  readonly noOverwriteDirNonDir?: boolean;
  /** Gives `directory` the owner, mode and attributes of the entry `.`. Only for an archive of a complete volume. */
  readonly restoresRoot?: boolean;
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** Maps the archive's owners from container IDs to host IDs. */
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
  /** Extended attributes that the file system does not support. */
  readonly lostXattrs: readonly string[];
}

/** Packs `path` below `root`; the bytes are the job's output. */
export interface PackJob extends Omit<PackOptions, 'latestTimeMs' | 'skipsUserXattrs' | 'onFile'> {
  readonly kind: 'pack';
}

/** Runs lstat(2) on paths below `root`. */
export interface StatJob {
  readonly kind: 'stat';
  readonly root: string;
  readonly paths: readonly string[];
}

export interface FileMetadata {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly sizeBytes: number;
  readonly modifiedAtMs: number;
  /** The target of a symbolic link, otherwise empty. */
  readonly linkTarget: string;
}

export interface ConfinedStat extends FileMetadata {
  /** The absolute path within the root after resolving all symbolic links. */
  readonly resolvedPath: string;
  /** Nothing exists at `resolvedPath`. */
  readonly isDangling: boolean;
  /** It is on a file system such as proc or sysfs. */
  readonly isKernelFile: boolean;
}

/** Lists a directory below `root`. */
export interface ListJob {
  readonly kind: 'list';
  readonly root: string;
  readonly path: string;
  readonly entriesMax: number;
}

export interface DirectoryListing {
  /** Sorted by name. */
  readonly entries: readonly (FileMetadata & { readonly name: string })[];
  /** Whether the listing was truncated at `entriesMax`. */
  readonly isTruncated: boolean;
}

/** Reads a regular file below `root`, of any size; the bytes are the job's output. */
export interface ContentJob {
  readonly kind: 'content';
  readonly root: string;
  readonly path: string;
}

/**
 * Atomically writes the job's input to a file below `root`. An existing file keeps its owner and mode. A new one gets
 * the owner of its directory.
 */
export interface ReplaceJob {
  readonly kind: 'replace';
  readonly root: string;
  readonly path: string;
}

/** Reads small files such as `/etc/passwd` below `root`. A missing file yields undefined. */
export interface ReadFilesJob {
  readonly kind: 'read';
  readonly root: string;
  readonly paths: readonly string[];
  readonly bytesMax: number;
}

/** Creates directories below `root` if needed, and sets their owner, mode and modification time. */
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
