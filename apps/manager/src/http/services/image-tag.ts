interface HostImageUse {
  /** `nginx@sha256:...`. */
  readonly digests: readonly string[];
  readonly usedBy: readonly { readonly taskId?: string | undefined }[];
}

/** Reports whether all these tasks were started from `digest`. False if a node did not respond. */
export function isRunByAll(
  images: readonly HostImageUse[],
  digest: string,
  taskIds: readonly string[],
): boolean {
  const current = new Set(
    images
      .filter(({ digests }) => digests.some((each) => each.endsWith(`@${digest}`)))
      .flatMap(({ usedBy }) => usedBy.flatMap(({ taskId }) => taskId ?? [])),
  );
  return taskIds.every((id) => current.has(id));
}
