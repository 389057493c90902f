import type { Service, TaskState, UpdateState } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, restartService, updateService } from '../services/service.ts';
import { pauseRollout, resumeRollout } from './rollout.ts';

const ada = { service: 'web', by: 'ada' };

let store: TestStore;
let id: string;

beforeEach(() => {
  store = new TestStore();
  ({ id } = store.run((tx) => createService(tx, aSpec('web'), store)));
});

const current = (): Service => store.view.get('service', id)!;

function setState(state: UpdateState): void {
  const updateStatus = { state, startedAtMs: 7, message: '' };
  store.run((tx) => tx.patch('service', id, { updateStatus }));
}

function addTask(state: TaskState, specVersion: number): void {
  const task = {
    id: store.newId(),
    serviceId: id,
    serviceName: 'web',
    slot: 1,
    spec: current().spec.task,
    specVersion,
    status: { state, atMs: 1, message: '' },
    desiredState: 'running' as const,
    networks: [],
  };
  store.run((tx) => tx.create('task', task));
}

test.each<[UpdateState, UpdateState, string]>([
  ['updating', 'paused', 'update'],
  ['rollback_started', 'rollback_paused', 'rollback'],
])('pauses and resumes a rollout in state %s, and keeps its start time', (running, paused, operation) => {
  setState(running);
  const { specVersion } = current();
  store.run((tx) => pauseRollout(tx, ada));
  expect(current().updateStatus).toEqual({
    state: paused,
    startedAtMs: 7,
    message: `${operation} paused by ada`,
    pausedBy: 'ada',
  });
  store.run((tx) => resumeRollout(tx, ada));
  expect(current().updateStatus).toEqual({
    state: running,
    startedAtMs: 7,
    message: `${operation} resumed by ada`,
    resumedAtMs: current().updatedAtMs,
  });
  expect(current().specVersion).toBe(specVersion);
});

test('pause and resume are idempotent, and keep the user who paused first', () => {
  setState('updating');
  store.run((tx) => resumeRollout(tx, ada));
  expect(current().updateStatus?.message).toBe('');
  store.run((tx) => pauseRollout(tx, ada));
  store.run((tx) => pauseRollout(tx, { service: 'web', by: 'bob' }));
  expect(current().updateStatus?.message).toBe('update paused by ada');
});

test.each<[UpdateState | undefined]>([[undefined], ['completed'], ['rollback_completed']])(
  'rejects pause and resume in state %s',
  (state) => {
    if (state !== undefined) {
      setState(state);
    }
    expect(store.errorOf((tx) => pauseRollout(tx, ada))).toBe(
      'failed_precondition: service web has no update in progress',
    );
    expect(store.errorOf((tx) => resumeRollout(tx, ada))).toBe(
      'failed_precondition: service web has no paused update',
    );
  },
);

test('resume bumps the spec version only if the current version has failed tasks', () => {
  setState('paused');
  const { specVersion } = current();
  addTask('failed', specVersion - 1);
  store.run((tx) => resumeRollout(tx, ada));
  expect(current().specVersion).toBe(specVersion);
  addTask('failed', specVersion);
  store.run((tx) => pauseRollout(tx, ada));
  store.run((tx) => resumeRollout(tx, ada));
  expect(current().specVersion).toBeGreaterThan(specVersion);
});

test('a pause does not conflict with a concurrent edit, which starts a new update', () => {
  store.run((tx) => restartService(tx, { service: 'web' }));
  const { version, spec } = current();
  store.run((tx) => pauseRollout(tx, { ...ada, version }));
  store.run((tx) =>
    updateService(tx, { service: 'web', version, spec: { ...spec, task: { container: { image: 'new' } } } }),
  );
  expect(current().updateStatus).toMatchObject({ state: 'updating', message: 'update in progress' });
  expect(store.errorOf((tx) => pauseRollout(tx, { ...ada, version }))).toMatch(/^version_conflict/);
});
