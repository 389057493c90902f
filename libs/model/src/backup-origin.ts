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
