import { expect, test } from 'vitest';

import { isLegacyPlainExit } from './legacy-status.ts';
import { pausedBy } from './rollout-state.ts';

const paused = { state: 'paused', startedAtMs: 1 } as const;

test('the actor of a pause comes from its field, or from the text of 0.2.0', () => {
  expect(pausedBy({ updateStatus: { ...paused, message: 'reworded', pausedBy: 'user:ada' } })).toBe('ada');
  expect(pausedBy({ updateStatus: { ...paused, message: 'update paused by user:ada' } })).toBe('ada');
  expect(pausedBy({ updateStatus: { ...paused, message: 'update paused due to failure' } })).toBeUndefined();
});

test('a plain exit is recognised in the text of released agents', () => {
  expect(isLegacyPlainExit('task: non-zero exit (3)')).toBe(true);
  expect(isLegacyPlainExit('task: non-zero exit (137): unhealthy container')).toBe(false);
});
