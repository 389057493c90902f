import { defined, isDeepEqual } from '@skep/kernel';
import { compareTaskStates, isStatusStale, type TaskStatus } from '@skep/model';

/**
 * Returns the status to report again, because the leader's copy is outdated or unconfirmed. An acknowledged report can be
 * lost in a restore or a forced new cluster. Outside a complete assignment set, a difference is a report in flight.
 */
export function correctedStatus(
  own: TaskStatus,
  stored: TaskStatus,
  { isComplete }: { readonly isComplete: boolean },
): TaskStatus | undefined {
  const lead = compareTaskStates(own.state, stored.state);
  const isOutdated =
    isComplete &&
    (lead > 0 ||
      own.readiness !== stored.readiness ||
      !isDeepEqual([own.container, own.localData], [stored.container, stored.localData]));
  if (lead < 0 || !(isOutdated || isStatusStale(stored))) {
    return undefined;
  }
  // A node that has lost its own records starts from the leader's status.
  return isStatusStale(own) ? defined({ ...own, reason: undefined }) : own;
}
