import { backoffMs } from '@skep/kernel';
import type { Stack, StackGit } from '@skep/model';

/** What the leader remembers of its looks at a stack's repository; none of it is stored. */
export interface LookMemory {
  readonly lookedAtMs?: number;
  /** Looks in a row that ended with an error. */
  readonly failures: number;
  /** A webhook asked for a look that has not begun. */
  readonly isAsked: boolean;
}

export const NO_LOOKS: LookMemory = { failures: 0, isAsked: false };

const MINUTE_MS = 60_000;
/** After failures the waits grow to this, or to what the schedule has anyway. */
const RETRY_MS_MAX = 15 * MINUTE_MS;
/** Between looks that webhooks ask for: a push of many branches calls often. */
export const ASKED_GAP_MS = 2000;

/**
 * When to look next; undefined when nobody asked for looks. A leader that is new looks at once: webhooks may have called
 * the one before.
 */
export function nextLookMs(
  { everyMs, webhookSecret }: Pick<StackGit, 'everyMs' | 'webhookSecret'>,
  { lookedAtMs, failures, isAsked }: LookMemory,
): number | undefined {
  if (everyMs === undefined && webhookSecret === undefined) {
    return undefined;
  }
  if (lookedAtMs === undefined) {
    return 0;
  }
  const retryMs = Math.max(everyMs ?? 0, backoffMs(failures - 1, { baseMs: MINUTE_MS, maxMs: RETRY_MS_MAX }));
  const waits = [isAsked ? ASKED_GAP_MS : undefined, failures > 0 ? retryMs : everyMs];
  const waitMs = Math.min(...waits.filter((wait) => wait !== undefined));
  return Number.isFinite(waitMs) ? lookedAtMs + waitMs : undefined;
}

/** Returns the stacks whose repositories are due for a poll. `states` is keyed by stack name. */
export function duePolls(
  stacks: readonly Pick<Stack, 'name' | 'git'>[],
  states: ReadonlyMap<string, LookMemory>,
  nowMs: number,
): { readonly name: string; readonly git: StackGit }[] {
  return stacks.flatMap(({ name, git }) =>
    git !== undefined && (nextLookMs(git, states.get(name) ?? NO_LOOKS) ?? Infinity) <= nowMs
      ? [{ name, git }]
      : [],
  );
}
