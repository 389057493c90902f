import { processTimers } from '@skep/io/timers';
import type { AssignmentChange, Assignments, WireEndpoint } from '@skep/wire';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';

import type { MembershipState } from '../cluster/identity-store.ts';
import type { ClusterUpdate } from '../network/state/state.ts';
import { sampleEndpoint } from '../network/testing/sample-cluster.ts';
import { NetworkFollower } from './network-follower.ts';
import { applyAssignments, emptyAssignmentState } from './state/assignment-state.ts';

function follower() {
  const state = emptyAssignmentState();
  const calls: { update: ClusterUpdate; finish: () => void }[] = [];
  const subject = new NetworkFollower({
    networks: { updateCluster: (update) => new Promise((finish) => calls.push({ update, finish })) },
    log: pino({ level: 'silent' }),
    timers: processTimers,
    state: () => ({ nodeId: 'n1', advertiseAddr: '10.88.0.1', managers: [] }) as unknown as MembershipState,
    assignments: () => state,
    hostname: () => 'n1',
  });
  const assign = (...changes: AssignmentChange[]) => {
    const update: Assignments = { t: 'assignments', mode: 'incremental', resultsIn: '', changes };
    applyAssignments(state, update);
    subject.assigned(update);
  };
  const call = (index: number) => vi.waitUntil(() => calls[index], { interval: 1 });
  return { subject, assign, call };
}

const put = (taskId: string, more: Partial<WireEndpoint> = {}): AssignmentChange => ({
  op: 'put',
  kind: 'endpoint',
  id: taskId,
  value: { ...sampleEndpoint(taskId, 'n2', 'front', '10.0.1.2'), ...more },
});

test('passes on only the changed endpoints, and their fallbacks', async () => {
  const { assign, call } = follower();
  assign(put('other', { serviceId: 'db' }), put('lost', { isServing: false, isLost: true }));
  const first = await call(0);
  expect([first.update.isComplete, first.update.endpoints.get('lost')?.isServing]).toEqual([true, true]);
  assign(put('new'));
  first.finish();
  const { update } = await call(1);
  expect([...update.endpoints].map(([id, one]) => [id, one?.isServing])).toEqual([
    ['new', true],
    ['lost', false],
  ]);
  expect([update.isComplete, update.topology === first.update.topology]).toEqual([false, true]);
});

test('a task waits for the changes before it, but not for later ones', async () => {
  const { subject, assign, call } = follower();
  const onReady = vi.fn<() => void>();
  assign(put('a'));
  void subject.ready().then(onReady);
  const first = await call(0);
  assign(put('b'));
  expect(onReady).not.toHaveBeenCalled();
  first.finish();
  await call(1);
  await vi.waitUntil(() => onReady.mock.calls.length === 1, { interval: 1 });
});
