import { backoffMs, isFromFuture } from '@skep/kernel';
import type { Stack, StackGit } from '@skep/model';

export interface PollState {
  readonly polledAtMs?: number;
  /** Consecutive failed polls. */
  readonly failures: number;
  /** A webhook has requested a poll that has not started yet. */
  readonly isRequested: boolean;
}

export const INITIAL_POLL_STATE: PollState = { failures: 0, isRequested: false };

const MINUTE_MS = 60_000;
/** The longest backoff after failures, unless the poll interval is longer. */
const RETRY_MS_MAX = 15 * MINUTE_MS;
/** The minimum interval between polls for webhooks. A push of many branches sends many webhooks. */
export const WEBHOOK_DEBOUNCE_MS = 2000;

/**
 * Returns the time of the next poll, or undefined if none is scheduled. A new leader polls at once, because its
 * predecessor may have received webhooks.
 */
export function nextPollMs(
  { everyMs, webhookSecret }: Pick<StackGit, 'everyMs' | 'webhookSecret'>,
  { polledAtMs, failures, isRequested }: PollState,
): number | undefined {
  if (everyMs === undefined && webhookSecret === undefined) {
    return undefined;
  }
  if (polledAtMs === undefined) {
    return 0;
  }
  const retryMs = Math.max(everyMs ?? 0, backoffMs(failures - 1, { baseMs: MINUTE_MS, maxMs: RETRY_MS_MAX }));
  const waits = [isRequested ? WEBHOOK_DEBOUNCE_MS : undefined, failures > 0 ? retryMs : everyMs];
  const waitMs = Math.min(...waits.filter((wait) => wait !== undefined));
  return Number.isFinite(waitMs) ? polledAtMs + waitMs : undefined;
}

/** Returns the stacks whose repositories are due for a poll. `states` is keyed by stack name. */
export function duePolls(
  stacks: readonly Pick<Stack, 'name' | 'git'>[],
  states: ReadonlyMap<string, PollState>,
  nowMs: number,
): { readonly name: string; readonly git: StackGit }[] {
  return stacks.flatMap(({ name, git }) => {
    const state = states.get(name) ?? INITIAL_POLL_STATE;
    const dueMs =
      git && nextPollMs(git, isFromFuture(state.polledAtMs ?? 0, nowMs) ? INITIAL_POLL_STATE : state);
    return git !== undefined && (dueMs ?? Infinity) <= nowMs ? [{ name, git }] : [];
  });
}
