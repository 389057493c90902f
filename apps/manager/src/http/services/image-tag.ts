/** Returns the reference without its digest, or undefined if it has a digest and no tag. */
export function tagOf(image: string): string | undefined {
  const [name = '', digest] = image.split('@');
  const hasTag = /:[^/]+$/.test(name);
  return digest !== undefined && !hasTag ? undefined : name;
}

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

/** Returns the digest that most of these tasks were started from, or undefined for images without a registry digest. */
export function digestOf(images: readonly HostImageUse[], taskIds: readonly string[]): string | undefined {
  const tasks = new Set(taskIds);
  const counts = new Map<string, number>();
  for (const { digests, usedBy } of images) {
    const count = usedBy.filter(({ taskId }) => taskId !== undefined && tasks.has(taskId)).length;
    const digest = digests[0]?.split('@')[1];
    if (digest !== undefined && count > 0) {
      counts.set(digest, (counts.get(digest) ?? 0) + count);
    }
  }
  return [...counts].toSorted(([, a], [, b]) => b - a)[0]?.[0];
}
