import type { TaskStatus } from '@skep/model';
import { expect, test } from 'vitest';

import { correctedStatus } from './corrected-status.ts';

const running: TaskStatus = {
  state: 'running',
  atMs: 1,
  message: '',
  container: { containerId: 'c', pid: 7 },
};
const stale = { ...running, reason: { code: 'node.down' } };
const stopped: TaskStatus = { ...running, state: 'shutdown' };

test.each<[string, TaskStatus, TaskStatus, boolean, TaskStatus | undefined]>([
  ['the leader is up to date', running, running, true, undefined],
  ['a restored leader missed the end', stopped, running, true, stopped],
  ['the leader has another container', running, { ...running, container: {} }, true, running],
  ['the report is in flight', stopped, running, false, undefined],
  ['the node was down', running, stale, false, running],
  ['the node took its status from the leader', stale, stale, true, running],
  ['the task is orphaned', running, { ...stale, state: 'orphaned' }, true, undefined],
])('%s', (_what, own, stored, isComplete, expected) => {
  expect(correctedStatus(own, stored, { isComplete })).toStrictEqual(expected);
});
