import { expect, test } from 'vitest';

import { describeEvent } from './event.ts';
import { explainReason } from './explain.ts';
import { LANGUAGES } from './languages.ts';

const reader = { texts: LANGUAGES.en, time: String };

test.each(['sched.volumeNodeDown', 'sched.volumeNodeRemoved'])(
  '%s points to a standby if there is one',
  (code) => {
    const params = { volume: 'data', node: 'a' };
    expect(explainReason({ code, params }, reader).command).toBe('swarm recover a');
    expect(explainReason({ code, params: { ...params, standby: 'b' } }, reader).command).toBe(
      'swarm volume standbys data',
    );
  },
);

test.each([
  ['volume.converted', 'info', /on b was converted/],
  ['volume.switched-over', 'info', /from a to b without loss/],
  ['volume.promoted', 'warning', /from a to b with the state of 10:00/],
  ['volume.switchover-failed', 'info', /switchover .* was cancelled/],
] as const)('describes the event %s', (action, severity, expected) => {
  const attributes = { from: 'a', node: 'b', stateAt: '10:00' };
  expect(describeEvent({ action, severity, target: { name: 'data' }, attributes }, reader)).toMatch(expected);
});
