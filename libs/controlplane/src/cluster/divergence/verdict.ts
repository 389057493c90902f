/** The digests that managers reported for one log index. */
export interface Digests {
  readonly leaderId: string;
  /** By node ID, including the leader. */
  readonly byNode: ReadonlyMap<string, string>;
  readonly votersCount: number;
  /** True if no more digests are expected. */
  readonly isLast: boolean;
}

export interface Verdict {
  /** The authoritative digest. */
  readonly digest: string;
  /** The managers with a different digest. */
  readonly diverged: readonly string[];
}

/**
 * Finds the managers that differ from the majority. If all have reported and there is no majority, the leader's digest
 * wins, because client changes were planned on its state. Digests of another version are ignored. Returns undefined if
 * all agree or it is too early to decide.
 */
export function findDiverged({
  leaderId,
  byNode: reported,
  votersCount,
  isLast,
}: Digests): Verdict | undefined {
  const version = versionOf(reported.get(leaderId));
  const byNode = new Map([...reported].filter(([, digest]) => versionOf(digest) === version));
  const counts = new Map<string, number>();
  for (const digest of byNode.values()) {
    counts.set(digest, (counts.get(digest) ?? 0) + 1);
  }
  if (counts.size <= 1) {
    return undefined;
  }
  const majority = [...counts].find(([, count]) => count > votersCount / 2)?.[0];
  const isComplete = isLast || reported.size >= votersCount;
  const digest = majority ?? (isComplete ? byNode.get(leaderId) : undefined);
  if (digest === undefined) {
    return undefined;
  }
  return { digest, diverged: [...byNode].filter(([, other]) => other !== digest).map(([nodeId]) => nodeId) };
}

/** Returns the version prefix of a digest. */
function versionOf(digest: string | undefined): string {
  return digest?.split('.')[0] ?? '';
}
