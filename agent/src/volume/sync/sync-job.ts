export interface PassOptions {
  readonly root: string;
  readonly catalogPath: string;
  /** 16 secret random bytes. Catalogs and digests are comparable only under the same key. */
  readonly key: Uint8Array;
}

export interface CloneOptions {
  /** An empty directory outside the tree, on the same file system. */
  readonly cloneDir: string;
  readonly key: Uint8Array;
}

export interface ApplyProgress {
  /** File contents received so far. */
  readonly bytes: number;
  /** The disk usage of the source, once it is known. */
  readonly totalBytes?: number;
}

/** A request of `TreeSync` to its worker thread. */
export type SyncJob =
  | ({ readonly kind: 'diff' | 'scan' } & PassOptions)
  | ({ readonly kind: 'capture' } & PassOptions & CloneOptions)
  | ({ readonly kind: 'readClones' } & CloneOptions)
  | { readonly kind: 'apply' | 'list'; readonly root: string }
  | { readonly kind: 'catalogDigest'; readonly catalogPath: string };
