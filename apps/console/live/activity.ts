import { hasDeploymentEnded } from '@skep/model/current-deployment';

import type { DeploymentRow, EventRow } from './rows.ts';

/** The action prefixes of the activity feed: rollouts, failures, node changes and notifications. */
export const ACTIVITY_ACTIONS = [
  'rollout.',
  'stack.',
  'node.ready',
  'node.down',
  'node.disconnected',
  'failover.held',
  'node.upgraded',
  'cluster.migrated',
  'cluster.default_applied',
  'manager.',
  'task.looping',
  'task.gave-up',
  'backup.failed',
  'backup.damaged',
  'backup.incomplete',
  'backup.missing',
  'backup.retentionFailed',
  'backup.drillFailed',
  'volume.held',
  'upgrade.',
  'notification.',
] as const;

/** Counts the events after the last seen index. Returns 0 before the feed was first opened. */
export function unseenCount(events: readonly EventRow[], seenIndex: number): number {
  return seenIndex === 0 ? 0 : events.filter(({ logIndex }) => logIndex > seenIndex).length;
}

type Notice = Exclude<DeploymentRow['state'], 'inProgress' | 'superseded'> | DeploymentRow['waitsFor'];

/** Returns the result of a deployment that has ended, or what it needs from a user. */
export function noticeOf(deployment: DeploymentRow): Notice {
  const { state, liveAtMs, waitsFor } = deployment;
  if (liveAtMs !== undefined) {
    return 'live';
  }
  return (state === 'failed' || state === 'rolledBack') && hasDeploymentEnded(deployment) ? state : waitsFor;
}

/** Returns the deployments that have ended, or have begun to wait for a user, since `before`. */
export function newlyNoticed(
  before: readonly DeploymentRow[],
  current: readonly DeploymentRow[],
): readonly DeploymentRow[] {
  const known = new Map(before.map((row) => [row.id, noticeOf(row)]));
  // The rows of the first load are not news.
  const lastSequence = before.reduce((last, { sequence }) => Math.max(last, sequence), 0) || Infinity;
  return current.filter((row) => {
    const notice = noticeOf(row);
    return (
      notice !== undefined && (known.has(row.id) ? known.get(row.id) !== notice : row.sequence > lastSequence)
    );
  });
}
