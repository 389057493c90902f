/** The API's limit. */
const REPLICAS_MAX = 100_000;
/** A change by more than this fraction of the replicas needs confirmation. */
const CONFIRM_THRESHOLD = 0.5;

/** Consecutive steps, merged into one change. */
export interface Steps {
  /** Replica count before the first step. */
  readonly before: number;
  readonly target: number;
}

export interface ScaleState {
  readonly name: string;
  readonly replicas: number;
  readonly version: number;
}

/** The outcome after the last step. `reject` means that the service was scaled concurrently. */
type Decision =
  | { readonly act: 'nothing' | 'confirm' | 'reject' }
  | { readonly act: 'send'; readonly name: string; readonly version: number };

export function applyStep({ before, target }: Steps, by: number): Steps {
  return { before, target: Math.min(REPLICAS_MAX, Math.max(0, target + by)) };
}

function isLarge({ before, target }: Steps): boolean {
  return target === 0 || Math.abs(target - before) > before * CONFIRM_THRESHOLD;
}

/**
 * Decides whether to send a change. It uses the current version, because a running update changes the version
 * constantly.
 * Conflicts are detected by comparing the replica count with the one that the user saw.
 */
export function decide(steps: Steps, current: ScaleState | undefined, isConfirmed: boolean): Decision {
  const { before, target } = steps;
  if (current === undefined || target === before || target === current.replicas) {
    return { act: 'nothing' };
  }
  if (current.replicas !== before) {
    return { act: 'reject' };
  }
  if (isLarge(steps) && !isConfirmed) {
    return { act: 'confirm' };
  }
  return { act: 'send', name: current.name, version: current.version };
}
