import { expect, test } from 'vitest';

import { endedRollouts, findEndEvent, rolloutsOf, unseenCount } from './activity.ts';
import type { EventRow, ServiceRow } from './rows.ts';

const events = [9, 7, 7, 3].map((logIndex) => ({ logIndex }) as EventRow);

test.each([
  [0, 0],
  [3, 3],
  [7, 1],
  [9, 0],
])('after index %i, %i events are unseen', (seenIndex, count) => {
  expect(unseenCount(events, seenIndex)).toBe(count);
});

/** Builds rollouts from each service's state and start time. */
function rollouts(states: Readonly<Record<string, readonly [string, number] | undefined>>) {
  return rolloutsOf(
    Object.entries(states).map(([id, rollout]) => {
      const updateStatus = rollout && { state: rollout[0], startedAtMs: rollout[1], message: '' };
      return { id, updateStatus } as unknown as ServiceRow;
    }),
  );
}

test('reports a rollout that ends or pauses, but not one that starts, resumes or is new', () => {
  const before = rollouts({
    done: ['updating', 1],
    begun: undefined,
    stopped: ['updating', 1],
    same: ['completed', 1],
    again: ['completed', 1],
    back: ['updating', 1],
    resumed: ['rollback_paused', 1],
  });
  const now = rollouts({
    done: ['completed', 1],
    begun: ['updating', 2],
    stopped: ['paused', 1],
    same: ['completed', 1],
    again: ['completed', 2],
    back: ['rollback_started', 2],
    resumed: ['rollback_started', 1],
    new: ['completed', 1],
  });
  expect(endedRollouts(before, now)).toEqual([
    { service: 'done', action: 'rollout.completed', startedAtMs: 1 },
    { service: 'stopped', action: 'rollout.paused', startedAtMs: 1 },
    { service: 'again', action: 'rollout.completed', startedAtMs: 2 },
    { service: 'back', action: 'rollout.rolled-back', startedAtMs: 2 },
  ]);
});

test('does not match the event of an earlier rollout or of another service', () => {
  const event = (id: string, action: string, atMs: number) =>
    ({ action, atMs, target: { kind: 'service', id } }) as EventRow;
  const ended = { service: 'web', action: 'rollout.completed', startedAtMs: 50 };
  const older = [event('api', 'rollout.completed', 60), event('web', 'rollout.completed', 40)];
  expect(findEndEvent(ended, older)).toBeUndefined();
  const resumed = event('web', 'rollout.resumed', 55);
  expect(findEndEvent(ended, [resumed, ...older])).toBeUndefined();
  const matching = event('web', 'rollout.completed', 70);
  expect(findEndEvent(ended, [matching, resumed, ...older])).toBe(matching);
});
