interface Origin {
  readonly dataId?: string | undefined;
  /** The name of the node. A backup has its ID instead if the name was not unique. */
  readonly node?: string | undefined;
}

/** Whether a backup has the data of a copy with its name. The node decides only if one of them predates data IDs. */
export function hasDataOf(saved: Origin, copy: Origin & { readonly nodeId: string }): boolean {
  return saved.dataId === undefined || copy.dataId === undefined
    ? saved.node === copy.node || saved.node === copy.nodeId
    : saved.dataId === copy.dataId;
}

type Destination =
  | { readonly type: 'folder'; readonly path: string }
  | { readonly type: 's3'; readonly bucket: string; readonly prefix?: string | undefined };

/** The form in which a backup names its destination. */
export function formatBackupDestination(destination: Destination): string {
  return destination.type === 'folder'
    ? destination.path
    : `s3://${destination.bucket}/${destination.prefix ?? ''}`;
}
