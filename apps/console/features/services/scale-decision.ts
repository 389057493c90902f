/** The API's limit. */
const REPLICAS_MAX = 100_000;
/** A change by more than this fraction of the replicas needs confirmation. */
const SHARE_UNASKED = 0.5;

/** Consecutive steps, merged into one change. */
export interface Steps {
  /** Replica count before the first step. */
  readonly before: number;
  readonly wanted: number;
}

/** The service's current state. */
export interface Present {
  readonly name: string;
  readonly replicas: number;
  readonly version: number;
}

/** The outcome after the last step. `refuse` means that the service was scaled concurrently. */
type Decision =
  | { readonly act: 'nothing' | 'ask' | 'refuse' }
  | { readonly act: 'send'; readonly name: string; readonly version: number };

export function stepped({ before, wanted }: Steps, by: number): Steps {
  return { before, wanted: Math.min(REPLICAS_MAX, Math.max(0, wanted + by)) };
}

function isLarge({ before, wanted }: Steps): boolean {
  return wanted === 0 || Math.abs(wanted - before) > before * SHARE_UNASKED;
}

/**
 * Decides whether to send a change. It uses the current version, because a running update changes the version
 * constantly.
 * Conflicts are detected by comparing the replica count with the one that the user saw.
 */
export function decide(steps: Steps, now: Present | undefined, isAgreed: boolean): Decision {
  const { before, wanted } = steps;
  if (now === undefined || wanted === before || wanted === now.replicas) {
    return { act: 'nothing' };
  }
  if (now.replicas !== before) {
    return { act: 'refuse' };
  }
  if (isLarge(steps) && !isAgreed) {
    return { act: 'ask' };
  }
  return { act: 'send', name: now.name, version: now.version };
}
