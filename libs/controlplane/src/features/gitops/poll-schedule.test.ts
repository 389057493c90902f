import type { StackGit } from '@skep/model';
import { expect, test } from 'vitest';

import { duePolls } from './poll-schedule.ts';

test('polls at once if the last poll is in the future', () => {
  const stacks = [{ name: 'shop', git: { everyMs: 60_000 } as StackGit }];
  const states = new Map([['shop', { polledAtMs: 86_400_000, failures: 0, isRequested: false }]]);
  expect([86_400_000, 1000].map((nowMs) => duePolls(stacks, states, nowMs).length)).toEqual([0, 1]);
});
