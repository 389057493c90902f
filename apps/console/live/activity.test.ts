import { expect, test } from 'vitest';

import { newlyNoticed, noticeOf, unseenCount } from './activity.ts';
import type { DeploymentRow, EventRow } from './rows.ts';

const events = [9, 7, 7, 3].map((logIndex) => ({ logIndex }) as EventRow);

test.each([
  [0, 0],
  [3, 3],
  [7, 1],
  [9, 0],
])('after index %i, %i events are unseen', (seenIndex, count) => {
  expect(unseenCount(events, seenIndex)).toBe(count);
});

const row = (id: string, state: DeploymentRow['state'], more: Partial<DeploymentRow> = {}) =>
  ({ id, state, sequence: 5, ...more }) as DeploymentRow;
const LIVE = { liveAtMs: 1 };

test('reports a deployment that ends or needs a user, but not one that starts, resumes or is replaced', () => {
  const running = ['done', 'paused', 'failed', 'undoing', 'replaced'].map((id) => row(id, 'inProgress'));
  const undoing = { rollback: { scope: 'stack', state: 'running' } } as const;
  const before = [
    ...running,
    row('undone', 'rolledBack', undoing),
    row('old', 'live', LIVE),
    row('resumed', 'inProgress', { waitsFor: 'resume' }),
  ];
  const now = [
    row('done', 'live', LIVE),
    row('paused', 'inProgress', { waitsFor: 'resume' }),
    row('failed', 'failed'),
    row('undoing', 'failed', undoing),
    row('replaced', 'superseded'),
    row('undone', 'rolledBack', { rollback: { scope: 'stack', state: 'complete' } }),
    row('old', 'superseded', LIVE),
    row('resumed', 'inProgress'),
    row('begun', 'inProgress', { sequence: 6 }),
    row('fast', 'live', { ...LIVE, sequence: 7 }),
  ];
  expect(newlyNoticed(before, now).map((each) => [each.id, noticeOf(each)])).toEqual([
    ['done', 'live'],
    ['paused', 'resume'],
    ['failed', 'failed'],
    ['undone', 'rolledBack'],
    ['fast', 'live'],
  ]);
  expect(newlyNoticed([], now)).toEqual([]);
});
