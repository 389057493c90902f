import { expect, test } from 'vitest';

import type { GoodRevision, PreStartRun } from '@skep/model';

import { preStartState } from './pre-start.ts';

const RUN: PreStartRun = { specVersion: 2, state: 'running', steps: [] };

test.each<[Partial<PreStartRun>, string | undefined]>([
  [{ state: 'pending' }, undefined],
  [{}, 'service.preStart'],
  [{ message: 'no image' }, 'service.preStartDelayed'],
  [{ state: 'failed', message: 'exited' }, 'service.preStartFailed'],
  [{ state: 'failed', message: 'exited', isAbandoned: true }, undefined],
])('the run %j has the state %s', (changes, label) => {
  expect(preStartState({ preStart: { ...RUN, ...changes } })?.label).toBe(label);
});

test('a running step does not hide an outage of the old release', () => {
  expect(preStartState({ preStart: RUN }, true)?.family).toBe('go');
  expect(preStartState({ preStart: RUN, lastGood: {} as GoodRevision }, true)?.family).toBe('bad');
});
