import type { Kind } from '@skep/store';

/**
 * The recorded times of past events on which a decision of the leader depends, as paths. `*` matches each element or
 * value. Times that are only displayed, that identify something, or that an agent's clock wrote are not listed.
 */
export const EVENT_TIMES: Readonly<Partial<Record<Kind, readonly string[]>>> = {
  cluster: [
    'notified.things.*.atMs',
    'notified.things.*.overMs',
    'notified.sentMs.*',
    'notified.heldMs',
    'rebalance.startedAtMs.*',
    'rebalance.failures.*.atMs',
    'rebalance.run.startedAtMs',
    'rebalance.run.endedAtMs',
  ],
  node: ['updatedAtMs', 'status.sinceMs', 'status.conditions.*.sinceMs'],
  service: [
    'updatedAtMs',
    'resumedAtMs',
    'updateStatus.startedAtMs',
    'updateStatus.completedAtMs',
    'updateStatus.resumedAtMs',
    'stagedUpdate.sinceMs',
    'schedule.runs.*.startedAtMs',
    'schedule.runs.*.endedAtMs',
  ],
  task: [
    'createdAtMs',
    'updatedAtMs',
    'startedAtMs',
    'endedAtMs',
    'lostAtMs',
    'restarts.sinceMs',
    'loop.sinceMs',
    'loop.lastMs',
  ],
  user: ['updatedAtMs', 'sso.verifiedAtMs'],
  session: ['createdAtMs', 'updatedAtMs'],
  upgrade: ['startedAtMs', 'nodes.*.sinceMs'],
  volume: ['createdAtMs', 'updatedAtMs'],
  volumeTransfer: ['createdAtMs', 'stoppedAtMs', 'endedAtMs'],
  certificate: ['updatedAtMs', 'unusedSinceMs', 'order.createdAtMs', 'failure.atMs', 'failure.rejectedAtMs'],
};

/** Maps each deadline to the event from which it was computed. It moves with that event. */
export const DEADLINES: Readonly<Partial<Record<Kind, Readonly<Record<string, string>>>>> = {
  service: { 'updateStatus.retryUntilMs': 'updatedAtMs', 'stagedUpdate.keepUntilMs': 'stagedUpdate.sinceMs' },
  task: { startAfterMs: 'createdAtMs' },
  user: { 'link.expiresAtMs': 'updatedAtMs' },
  session: { endsAtMs: 'createdAtMs', expiresAtMs: 'updatedAtMs' },
  certificate: {
    nextAttemptAtMs: 'failure.atMs',
    'failure.retryAtMs': 'failure.atMs',
    renewalPollAtMs: 'updatedAtMs',
  },
};
