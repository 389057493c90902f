import type { Labels } from '@skep/model';

/** File contents are deduplicated in chunks of this size, aligned to the start of the file. */
export const CHUNK_BYTES = 32 * 1024;

/** Paths, link targets and attribute names are byte strings (latin1), because file names need not be UTF-8. */
export interface TreeEntry {
  /** Relative, with `/` between names; empty for the root directory. */
  readonly path: string;
  /** `st_mode`, including the file type. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeNs: bigint;
  /** The size of a regular file; 0 otherwise. */
  readonly size: number;
  /** `st_rdev` of a device; 0 otherwise. */
  readonly device: number;
  /** The target of a symbolic link; empty otherwise. */
  readonly linkTarget: string;
  /** For a further name of a hard-linked file: the path of its first name. The other fields are then zero. */
  readonly hardLinkTo: string;
  /** The file has holes. Other files are allocated in full. */
  readonly isSparse: boolean;
  /** Sorted by name. */
  readonly xattrs: readonly (readonly [name: string, value: Uint8Array])[];
}

/** What a snapshot reports about one volume. */
export interface SnapshotSummary {
  readonly labels: Labels;
  readonly dataId: string;
  readonly clock?: Readonly<Record<string, number>> | undefined;
  readonly frozenMs: number;
}

/**
 * One change to a directory tree. A stream of records turns a base tree into a new one; the first base is empty.
 * `data`, `chunk` and `hole` apply to the file of the last `entry`.
 */
export type TreeRecord =
  /** Creates or updates a path. With `isFresh`, whatever was there is discarded first; otherwise a file is resized. */
  | { readonly type: 'entry'; readonly entry: TreeEntry; readonly isFresh: boolean }
  /** In a snapshot: exactly one chunk, which is shorter only at the end of the file. */
  | { readonly type: 'data'; readonly offset: number; readonly bytes: Uint8Array }
  /** In a snapshot: a chunk that the receiver has already, by its SHA-256. */
  | { readonly type: 'chunk'; readonly offset: number; readonly length: number; readonly sha256: Uint8Array }
  /** The range reads as zeros. It starts at a chunk boundary. */
  | { readonly type: 'hole'; readonly offset: number; readonly length: number }
  /** Removes a path and everything below it. */
  | { readonly type: 'remove'; readonly path: string }
  /** Keeps an idle connection open. `totalBytes` is the disk usage of the source, or 0 while it is unknown. */
  | { readonly type: 'progress'; readonly totalBytes: number }
  /** In a snapshot: the following records are for this volume. A volume can appear several times. */
  | { readonly type: 'volume'; readonly name: string }
  /** In a snapshot: the current volume is complete. */
  | { readonly type: 'summary'; readonly summary: SnapshotSummary }
  /** The last record; a stream without it was cut off. `digest` identifies the resulting tree, or is empty. */
  | { readonly type: 'end'; readonly digest: string };
