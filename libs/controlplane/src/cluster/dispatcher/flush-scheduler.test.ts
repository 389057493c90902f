import { expect, test } from 'vitest';

import { FlushScheduler } from './flush-scheduler.ts';

test('a round ends although new changes keep every session urgent', () => {
  const due: (() => void)[] = [];
  const steps: string[] = [];
  let nowMs = 0;
  const scheduler: FlushScheduler<string> = new FlushScheduler({
    clock: { monotonicMs: () => nowMs },
    timers: { after: (_, run) => (due.push(run), () => undefined) },
    flush: (sessions) => {
      for (const session of sessions) {
        steps.push(session);
        scheduler.schedule(session);
        nowMs += 20;
      }
    },
    roundEnded: () => steps.push('end'),
  });
  ['a', 'b', 'c'].forEach((session) => scheduler.schedule(session));
  for (let slice = 0; slice < 6; slice += 1) {
    due.shift()?.();
  }
  expect(steps).toEqual(['a', 'b', 'c', 'end', 'a', 'b', 'c', 'end']);
});
