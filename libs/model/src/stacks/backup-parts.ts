interface Outcome {
  readonly error?: string | undefined;
}

export interface BackupParts {
  /** `name` is empty if a node could not list its volumes, and `node` if no node has the volume. */
  readonly volumes?: readonly (Outcome & { readonly node: string; readonly name: string })[] | undefined;
  readonly images?: readonly (Outcome & { readonly name: string })[] | undefined;
  readonly history?: Outcome | undefined;
}

/** Names the parts that a backup failed to save. */
export function failedBackupParts({
  volumes = [],
  images = [],
  history,
}: BackupParts): { part: string; error: string }[] {
  return [
    ...volumes.map(({ node, name, error }) => ({
      part: name === '' ? `the volumes of ${node}` : `volume ${node === '' ? '' : `${node}/`}${name}`,
      error,
    })),
    ...images.map(({ name, error }) => ({ part: `image ${name}`, error })),
    { part: 'the history', error: history?.error },
  ].flatMap(({ part, error }) => (error === undefined ? [] : [{ part, error }]));
}
