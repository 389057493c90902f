import type { Selection } from '../../dockerfile/build-plan.ts';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface CopyTarget {
  readonly root: string;
  readonly destination: string;
  /** Undefined keeps the owners of the source. */
  readonly owner: Owner | undefined;
  readonly chmod: string;
}

export interface SelectedFiles {
  readonly root: string;
  readonly selection: Selection;
}

/** The requests and results of the build worker. */
export interface FileJobs {
  /** Expands wildcards, and tests the name of each match against the exclusions. */
  match: [SelectedFiles, readonly { readonly path: string; readonly isExcluded: boolean }[]];
  digest: [SelectedFiles, string];
  findLfsPointer: [SelectedFiles, string | null];
  copy: [SelectedFiles & { readonly to: CopyTarget }, null];
  /** Deletes the files that the patterns exclude. */
  filter: [{ readonly root: string; readonly patterns: readonly string[] }, null];
  remove: [{ readonly root: string; readonly paths: readonly string[] }, null];
  /** Writes an overlay's upper directory to a layer archive. */
  pack: [
    { readonly root: string; readonly archive: string; readonly latestTimeMs?: number },
    { readonly digest: string; readonly size: number; readonly contentBytes: number },
  ];
}

export type FileJob = {
  [Kind in keyof FileJobs]: FileJobs[Kind][0] & { readonly kind: Kind };
}[keyof FileJobs] & {
  /** The directory that contains the source and the target of every copy. */
  readonly sandbox: string;
};
