import { expect, test } from 'vitest';

import { hasExited, TaskState } from './task-state.ts';

test('a task that was shut down or orphaned has not exited', () => {
  const exited = TaskState.options.filter((state) => hasExited({ status: { state } }));

  expect(exited.toSorted()).toEqual(['complete', 'failed', 'rejected']);
});
