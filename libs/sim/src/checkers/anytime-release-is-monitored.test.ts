import type { ServiceSpec } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import type { SimContainer } from '../swarm/sim-engine.ts';
import { AnytimeReleaseIsMonitored } from './anytime-release-is-monitored.ts';
import { ScriptedHistory } from './testing/scripted-history.ts';

const MONITOR_MS = 2000;
const NOW_MS = 60_000;

/** Returns a history in which the leader has shown a new task as running for 12 s. Its container ran for `ranMs`. */
function release(spec: Partial<ServiceSpec>, slot: number, ranMs: number): ScriptedHistory {
  const checker = new AnytimeReleaseIsMonitored('app', MONITOR_MS);
  const history = new ScriptedHistory(spec, (tx, events) => checker.onApplied(tx, events, NOW_MS));
  const healthySinceMs = NOW_MS - 12_000;
  history.task('old');
  checker.onContainer({ taskId: 'old', state: 'running', healthySinceMs: 0 } as SimContainer);
  history.release('new:2');
  history.put('deployment', 'release', { targetId: 'app', state: 'inProgress' });
  history.task('new', { slot });
  checker.onContainer({
    taskId: 'new',
    state: 'exited',
    healthySinceMs,
    endedMs: healthySinceMs + ranMs,
  } as SimContainer);
  checker.onPass(history.tx as WriteTx);
  return history;
}

const stopOld = (history: ScriptedHistory): void => history.task('old', { desiredState: 'shutdown' });

describe.each<[string, Partial<ServiceSpec>, number, (history: ScriptedHistory) => void]>([
  [
    'the state completed',
    {},
    1,
    (history) => history.put('service', 'app', { updateStatus: { state: 'completed' } }),
  ],
  ['a live deployment', {}, 1, (history) => history.put('deployment', 'release', { state: 'live' })],
  ['the stop of a start-first task', { update: { order: 'start-first' } }, 1, stopOld],
  ['the stop of the last stop-first task', { mode: { type: 'replicated', replicas: 2 } }, 2, stopOld],
])('%s', (_what, spec, slot, act) => {
  test('needs a container that ran for the monitor period', () => {
    expect(() => act(release(spec, slot, MONITOR_MS))).not.toThrow();
    expect(() => act(release(spec, slot, 400))).toThrow('task new of new:2 was healthy for 400 ms');
  });
});
