import { expect, test } from 'vitest';

import { inverseOf, type AppliedChange, type Inverse, type CurrentState } from './inverse.ts';

function clusterState(changes: {
  readonly replicas?: number;
  readonly state?: string;
  readonly availability?: 'active' | 'pause' | 'drain';
  readonly labels?: Readonly<Record<string, string>>;
}): CurrentState {
  const { replicas = 5, state = 'updating', availability = 'drain', labels = {} } = changes;
  return {
    services: [
      { id: 'web', spec: { mode: { type: 'replicated', replicas } }, updateStatus: { state } },
      { id: 'agent', spec: { mode: { type: 'global' } } },
    ],
    nodes: [{ id: 'n1', spec: { availability, labels } }],
  };
}

const scaled: AppliedChange = { kind: 'scale', id: 'web', before: 3, after: 5 };
const drained: AppliedChange = { kind: 'availability', id: 'n1', before: 'active', after: 'drain' };
const paused: AppliedChange = { kind: 'rollout', id: 'web', verb: 'pause' };
const resumed: AppliedChange = { kind: 'rollout', id: 'web', verb: 'resume' };
const changed = { act: 'nothing', because: 'changed' } as const;

test.each<[string, AppliedChange, CurrentState, Inverse]>([
  ['a scale', scaled, clusterState({}), { act: 'scale', id: 'web', replicas: 3 }],
  ['a scale that was changed again', scaled, clusterState({ replicas: 9 }), changed],
  ['a drain', drained, clusterState({}), { act: 'availability', id: 'n1', availability: 'active' }],
  ['a drain of a reactivated node', drained, clusterState({ availability: 'active' }), changed],
  ['a pause', paused, clusterState({ state: 'paused' }), { act: 'rollout', id: 'web', verb: 'resume' }],
  [
    'a pause of a rollback',
    paused,
    clusterState({ state: 'rollback_paused' }),
    { act: 'rollout', id: 'web', verb: 'resume' },
  ],
  ['a pause that a new deploy replaced', paused, clusterState({}), changed],
  ['a resume', resumed, clusterState({}), { act: 'rollout', id: 'web', verb: 'pause' }],
  ['a resume of a completed update', resumed, clusterState({ state: 'completed' }), changed],
  [
    'a scale of a removed service',
    { ...scaled, id: 'x' },
    clusterState({}),
    { act: 'nothing', because: 'gone' },
  ],
  [
    'a drain of a removed node',
    { ...drained, id: 'x' },
    clusterState({}),
    { act: 'nothing', because: 'gone' },
  ],
])('undoes %s only if nothing has superseded it', (_what, done, present, inverse) => {
  expect(inverseOf(done, present)).toEqual(inverse);
});

test('reverts labels individually and keeps those that were changed since', () => {
  const done: AppliedChange = {
    kind: 'labels',
    id: 'n1',
    before: { zone: 'east', rack: null, disk: 'ssd' },
    after: { zone: 'west', rack: 'r1', disk: null },
  };
  const present = clusterState({ labels: { zone: 'north', rack: 'r1', team: 'shop' } });
  expect(inverseOf(done, present)).toEqual({ act: 'labels', id: 'n1', labels: { rack: null, disk: 'ssd' } });
  const others = clusterState({ labels: { zone: 'north', rack: 'r2', disk: 'hdd' } });
  expect(inverseOf(done, others)).toEqual(changed);
});
