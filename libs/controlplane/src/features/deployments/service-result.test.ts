import { describe, expect, test } from 'vitest';

import type { Service, ServiceMode, Task, UpdateStatus } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { serviceResult, type ChangedService } from './service-result.ts';

const NOW = 10_000_000;

function aService(change: Partial<Service> = {}, mode?: ServiceMode): Service {
  return {
    id: 's1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: NOW - 5000,
    specVersion: 5,
    spec: {
      name: 'web',
      task: { container: { image: 'x' } },
      mode: mode ?? { type: 'replicated', replicas: 1 },
    },
    ...change,
  };
}

function aTask(state: Task['status']['state'], change: Partial<Task> = {}): Task {
  return {
    id: 't1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: 's1',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image: 'x' } },
    specVersion: 5,
    status: { state, atMs: 0, message: '' },
    desiredState: 'running',
    networks: [],
    ...change,
  };
}

const updated = (state: UpdateStatus['state'], more: Partial<UpdateStatus> = {}): Partial<Service> => ({
  updateStatus: { state, startedAtMs: 0, message: '', ...more },
});
const ended = (exitCode: number): Partial<Task> => ({
  desiredState: 'shutdown',
  status: { state: exitCode === 0 ? 'complete' : 'failed', atMs: 0, message: '', container: { exitCode } },
});
const pending = (code: string): Task =>
  aTask('pending', {
    nodeId: undefined,
    status: { state: 'pending', atMs: 0, message: '', reason: { code } },
  });
const withRestart = (condition: 'none' | 'on-failure', replicas = 1): Service => {
  const { spec } = aService({}, { type: 'replicated', replicas });
  return aService({ spec: { ...spec, task: { ...spec.task, restart: { condition } } } });
};

const UPDATE = { specVersion: 5, isUpdating: true };
const FAILURE = { failure: { cause: 'task', message: 'web.1: exit 3' } } as const;

function resultOf(service: Service, tasks: readonly Task[] = [], change: ChangedService = {}, nowMs = NOW) {
  const tx = {
    deploymentsByTarget: () => [],
    tasksByService: () => tasks,
    get: (kind: string, id: string) =>
      kind === 'node' ? { id, spec: {}, status: { state: id === 'away' ? 'down' : 'ready' } } : undefined,
  };
  return serviceResult(tx as unknown as ReadTx, service, change, nowMs);
}
const stateOf = (...input: Parameters<typeof resultOf>): string => resultOf(...input).state;

describe('a change of the replicas', () => {
  test('is live when the desired tasks have run for a moment', () => {
    expect(stateOf(aService(), [aTask('preparing')])).toBe('inProgress');
    expect(stateOf(aService(), [aTask('running', { startedAtMs: NOW - 1000 })])).toBe('inProgress');
    expect(stateOf(aService(), [aTask('running', { startedAtMs: NOW - 1500 })])).toBe('live');
  });

  test('waits for surplus tasks, except on nodes that are down', () => {
    const surplus = aTask('running', { id: 't2', slot: 2 });
    const stopping = { ...surplus, desiredState: 'remove' } as const;
    for (const task of [surplus, stopping]) {
      expect(resultOf(aService(), [aTask('running'), task])).toMatchObject({ waitsFor: 'oldTasks' });
    }
    expect(stateOf(aService(), [aTask('running'), { ...stopping, nodeId: 'away' }])).toBe('live');
  });

  test('is superseded by another change, or by the removal of the service', () => {
    const change = { specVersion: 5, replicas: 1 };
    expect(stateOf(aService({ specVersion: 6, ...updated('updating') }), [], change)).toBe('superseded');
    expect(stateOf(aService({}, { type: 'replicated', replicas: 4 }), [], change)).toBe('superseded');
    expect(stateOf(aService({ pendingDelete: true }), [], change)).toBe('superseded');
  });

  test('succeeds with the last good revision after an update has failed', () => {
    const service = aService({
      ...updated('paused', FAILURE),
      lastGood: { spec: aService().spec, specVersion: 4 },
    });
    expect(stateOf(service, [aTask('running', { specVersion: 4 })])).toBe('live');
  });

  test('fails when the restart policy starts no replacement', () => {
    const exhausted = aTask('failed', ended(1));
    expect(stateOf(aService(), [exhausted])).toBe('failed');
    expect(stateOf(aService(), [aTask('complete', ended(0))])).toBe('failed');
    expect(stateOf(aService(), [exhausted, aTask('pending', { id: 't2', createdAtMs: 5 })])).toBe(
      'inProgress',
    );
  });

  test('fails after the fifth exit, even with exit code 0, unless the task runs again', () => {
    const loop = (count: number, state: 'pending' | 'running' = 'pending'): Task[] => [
      aTask(state, { loop: { count, sinceMs: NOW - 20_000, lastMs: NOW - 1000, exitCode: 0 } }),
    ];
    expect(stateOf(aService(), loop(3))).toBe('inProgress');
    expect(resultOf(aService(), loop(5)).failure?.message).toMatch(/Exited 5 times since .* with code 0/);
    expect(stateOf(aService(), loop(5, 'running'))).toBe('inProgress');
  });

  test.each(['shutdown', 'orphaned'] as const)(
    'waits for a task that has inherited a crash loop from one that ended as %s',
    (state) => {
      const loop = { count: 5, sinceMs: NOW - 900_000, lastMs: NOW - 200_000, exitCode: 137 };
      const moved = aTask(state, { loop, desiredState: 'shutdown' });
      const next = { id: 't2', createdAtMs: 1, loop };
      expect(stateOf(aService(), [moved, aTask('starting', next)])).toBe('inProgress');

      const exited = aTask('failed', { ...next, ...ended(1) });
      const retry = aTask('ready', { id: 't3', createdAtMs: 2, loop: { ...loop, count: 6, lastMs: NOW } });
      expect(stateOf(aService(), [moved, exited, retry])).toBe('failed');
    },
  );

  test('fails at the deadline of the service, and not before', () => {
    const { spec, updatedAtMs } = aService();
    const service = aService({ spec: { ...spec, labels: { 'skep.update.deadline': '20m' } } });
    const deadlineAtMs = updatedAtMs + 1_200_000;
    const tasks = [pending('sched.constraint')];
    expect(resultOf(service, tasks, {}, deadlineAtMs - 1)).toMatchObject({
      state: 'inProgress',
      deadlineAtMs,
    });
    expect(resultOf(service, tasks, {}, deadlineAtMs).failure).toMatchObject({
      isOverdue: true,
      message: expect.stringContaining('no progress for 20m') as string,
    });
  });

  test('has no deadline during a transfer, and gets a full one after it', () => {
    const later = NOW + 86_400_000;
    expect(resultOf(aService(), [pending('sched.volumeMoving')], {}, later)).toMatchObject({
      state: 'inProgress',
      waitsFor: 'transfer',
    });
    const assigned = aTask('assigned', { updatedAtMs: later });
    expect(resultOf(aService(), [assigned], {}, later).deadlineAtMs).toBe(later + 600_000);
  });

  test('reports a volume that needs a user, and a stopped stack', () => {
    expect(resultOf(aService(), [pending('sched.volumeNodeDrained')]).waitsFor).toBe('repair');
    expect(resultOf(aService(), [pending('sched.volumeNodeUnfit')]).waitsFor).toBe('tasks');
    expect(resultOf(aService({ stopped: { by: 'ada', sinceMs: 0 } })).waitsFor).toBe('start');
  });

  test('fails for a failed dependency, once the control loops have seen the change', () => {
    const waitingFor = { service: 'db', failure: { service: 'db', cause: 'failed' } } as const;
    expect(stateOf(aService({ waitingFor, updatedAtMs: NOW - 100 }))).toBe('inProgress');
    expect(stateOf(aService({ waitingFor }))).toBe('failed');
  });

  test('is live for a sleeping service', () => {
    expect(stateOf(aService({ sleeping: { sinceMs: 0 } }))).toBe('live');
  });
});

describe('a resumed or promoted update', () => {
  test('is not live while its revision is a candidate', () => {
    expect(resultOf(aService(updated('completed')), [aTask('running')], UPDATE).state).toBe('inProgress');
  });

  test('has the result of the stored status', () => {
    const revisions = [{ specVersion: 5, state: 'good' as const }];
    const at = (state: UpdateStatus['state'], more: Partial<UpdateStatus> = {}, specVersion = 5) =>
      resultOf(aService({ ...updated(state, more), specVersion, revisions }), [aTask('running')], UPDATE);
    expect(at('updating')).toMatchObject({ state: 'inProgress' });
    expect(at('completed')).toMatchObject({ state: 'live' });
    expect(at('rollback_completed')).toMatchObject({ state: 'live' });
    expect(at('completed', { isRevisionRollback: true })).toMatchObject({ state: 'live' });
    expect(at('paused', FAILURE)).toMatchObject({ state: 'failed', failure: { message: 'web.1: exit 3' } });
    expect(at('paused', { pausedBy: 'user:ada' })).toMatchObject({ state: 'inProgress', waitsFor: 'resume' });
    expect(at('rollback_started', FAILURE, 6)).toMatchObject({ state: 'failed', waitsFor: 'rollback' });
    expect(at('rollback_completed', FAILURE, 6)).toMatchObject({ state: 'rolledBack' });
  });

  const stage = {
    strategy: 'blue-green',
    specVersion: 5,
    firstVersion: 5,
    liveVersion: 5,
    weight: 100,
    target: 100,
    waitsFor: 'cleanup',
    sinceMs: NOW,
  } as const;

  test('reports a promotion at once, and a lack of traffic after 10 minutes', () => {
    const waitOf = (waitsFor: 'promotion' | 'traffic', nowMs: number) => {
      const stagedUpdate = { ...stage, liveVersion: 0, weight: 10, waitsFor };
      return resultOf(aService({ ...updated('updating'), stagedUpdate }), [], UPDATE, nowMs).waitsFor;
    };
    expect(waitOf('promotion', NOW)).toBe('promotion');
    expect([waitOf('traffic', NOW + 599_999), waitOf('traffic', NOW + 600_000)]).toEqual([
      'tasks',
      'traffic',
    ]);
  });

  test('does not count the old tasks that are kept for a rollback', () => {
    const service = aService({ stagedUpdate: stage });
    const old = aTask('running', { id: 'old', slot: 2, specVersion: 4 });
    expect(stateOf(service, [old, aTask('preparing')])).toBe('inProgress');
    expect(stateOf(service, [old, aTask('running')])).toBe('live');
    expect(stateOf(service, [{ ...old, desiredState: 'shutdown' }, aTask('running')])).toBe('inProgress');
  });
});

describe('tasks that run to completion', () => {
  test('of a one-shot service are live when all have completed', () => {
    const done = aTask('complete', ended(0));
    expect(stateOf(withRestart('on-failure'), [done])).toBe('live');
    expect(stateOf(withRestart('on-failure'), [aTask('failed', ended(1))])).toBe('failed');
    expect(stateOf(withRestart('none', 2), [done, aTask('preparing', { id: 't2', slot: 2 })])).toBe(
      'inProgress',
    );
  });

  test('of a job are live when all have completed', () => {
    const job = aService({}, { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 3 });
    const done = [1, 2, 3].map((slot) => aTask('complete', { ...ended(0), id: String(slot), slot }));
    expect([stateOf(job, done.slice(0, 1)), stateOf(job, done)]).toEqual(['inProgress', 'live']);
    expect(stateOf(job, [aTask('failed', ended(3))])).toBe('failed');
  });

  test.each<ServiceMode>([
    { type: 'global-job' },
    { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
  ])('fail when the current run of a $type fails, regardless of earlier runs', (mode) => {
    const tasks = [
      aTask('complete', { ...ended(0), jobIteration: 0 }),
      aTask('failed', { ...ended(1), id: 't2', jobIteration: 1, createdAtMs: 1 }),
    ];
    expect(stateOf(aService({ jobIteration: 1 }, mode), tasks)).toBe('failed');
  });
});
