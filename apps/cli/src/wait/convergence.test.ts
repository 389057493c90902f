import { describe, expect, test } from 'vitest';

import type { ServiceView } from '@skep/contract';
import type { ServiceMode, Task, UpdateStatus } from '@skep/model';
import { explainReason, serviceProblem, summarise, taskFacts } from '@skep/reasons';

import { terminalReader } from '../terminal/locale.ts';
import { evaluateConvergence, type Convergence } from './convergence.ts';
import { WaitDeadline } from './deadline.ts';

const NOW = 1_000_000;

function aService(change: Partial<ServiceView> = {}, mode?: ServiceMode): ServiceView {
  return {
    id: 's1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 5,
    spec: {
      name: 'web',
      task: { container: { image: 'x' } },
      mode: mode ?? { type: 'replicated', replicas: 1 },
    },
    tasks: { running: 0, desired: 1 },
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
    spec: { container: { image: 'x' } },
    specVersion: 5,
    status: { state, atMs: 0, message: '' },
    desiredState: 'running',
    networks: [],
    ...change,
  };
}

const updateStatusOf = (state: UpdateStatus['state'], message = ''): UpdateStatus => ({
  state,
  startedAtMs: 0,
  message,
});

const reader = terminalReader(NOW, { TZ: 'UTC' });
const nodeOf = () => undefined;

/** Adds `why` to the service, as a manager does. */
function evaluate(view: ServiceView, tasks: readonly Task[] = [], target = aService()): Convergence {
  const problem = serviceProblem(view, summarise(view, tasks.map(taskFacts), nodeOf, NOW), nodeOf);
  return evaluateConvergence(target, {
    view: { why: problem && explainReason(problem, reader), ...view },
    tasks,
    downNodeIds: new Set(['away']),
    nowMs: NOW,
    reader,
  });
}

const ended = (exitCode: number): Partial<Task> => ({
  desiredState: 'shutdown',
  status: { state: exitCode === 0 ? 'complete' : 'failed', atMs: 0, message: '', container: { exitCode } },
});

describe('convergence', () => {
  test('is reached when the desired number of tasks is running', () => {
    expect(evaluate(aService({ tasks: { running: 1, desired: 1 } }), [aTask('running')]).state).toBe(
      'converged',
    );
    expect(evaluate(aService(), [aTask('preparing')]).state).toBe('waiting');
  });

  test('of a scale-down waits for stopping tasks, except on nodes that are down', () => {
    const view = aService({ tasks: { running: 2, desired: 1 } });
    const stopping = aTask('running', { id: 't2', slot: 2, desiredState: 'remove', nodeId: 'n2' });
    expect(evaluate(view, [aTask('running'), stopping]).state).toBe('waiting');
    expect(evaluate(view, [aTask('running'), { ...stopping, nodeId: 'away' }]).state).toBe('converged');
  });

  test('fails with the reason when the update was rolled back or paused', () => {
    const failed = aTask('failed', ended(3));
    const rolledBack = aService({ specVersion: 6, updateStatus: updateStatusOf('rollback_completed') });
    expect(evaluate(rolledBack, [failed])).toMatchObject({
      state: 'failed',
      code: 'failed_precondition',
      reason: expect.stringMatching(/rolled back\. Down, .* The container exited with code 3\.$/) as string,
    });
    const rollingBack = aService({ specVersion: 6, updateStatus: updateStatusOf('rollback_started') });
    expect(evaluate(rollingBack, [failed]).state).toBe('waiting');
    const paused = aService({ updateStatus: updateStatusOf('paused', 'update paused') });
    expect(evaluate(paused, [failed])).toMatchObject({
      reason: expect.stringMatching(/^Update paused\. The container exited with code 3/) as string,
    });
  });

  test("shows the manager's explanation unchanged", () => {
    const why = { code: 'service.paused', headline: 'A cause from a later version.', next: '' };
    const view = aService({ updateStatus: updateStatusOf('paused'), why });
    expect(evaluate(view, [aTask('failed', ended(3))])).toHaveProperty('reason', why.headline);
  });

  test('is reached after a requested rollback has completed', () => {
    const done = { updateStatus: updateStatusOf('rollback_completed'), tasks: { running: 1, desired: 1 } };
    expect(evaluate(aService(done), [aTask('running')]).state).toBe('converged');
  });

  test('of a rollback to a revision has the outcomes of an update', () => {
    const at = (state: UpdateStatus['state']) =>
      aService({
        updateStatus: { ...updateStatusOf(state), isRevisionRollback: true },
        tasks: { running: 1, desired: 1 },
      });
    const outcomes = (['updating', 'completed', 'paused'] as const).map((state) =>
      evaluate(at(state), [aTask('running')]),
    );
    expect(outcomes).toMatchObject([
      { state: 'waiting', text: '1/1 running, rollback started' },
      { state: 'converged' },
      { state: 'failed', code: 'failed_precondition', reason: 'The rollback failed and is paused.' },
    ]);
  });

  test('fails with the name of an image that does not exist', () => {
    const reason = { code: 'image.notfound', params: { ref: 'web:typo', registry: 'docker.io' } };
    const status = { state: 'rejected', atMs: 0, message: '', reason } as const;
    const rejected = aTask('rejected', { desiredState: 'shutdown', status });
    const retry = aTask('assigned', {
      id: 't2',
      createdAtMs: 1,
      loop: { count: 5, sinceMs: NOW - 20_000, lastMs: NOW },
    });
    const paused = aService({ updateStatus: updateStatusOf('paused') });
    expect([evaluate(aService(), [rejected, retry]), evaluate(paused, [rejected])]).toMatchObject([
      {
        state: 'failed',
        reason: 'Image pull failed, 0 of 1 running. Image web:typo was not found in docker.io.',
      },
      {
        state: 'failed',
        reason: 'Update paused. Image web:typo was not found in docker.io. Down, 0 of 1 running.',
      },
    ]);
  });

  test('fails when another change supersedes or removes the service', () => {
    expect(evaluate(aService({ specVersion: 6, updateStatus: updateStatusOf('updating') }))).toMatchObject({
      code: 'version_conflict',
    });
    expect(evaluate(aService({}, { type: 'replicated', replicas: 4 }))).toMatchObject({
      code: 'version_conflict',
    });
    expect(evaluate(aService({ pendingDelete: true }))).toMatchObject({ code: 'not_found' });
  });

  test('fails when the restart policy starts no replacement', () => {
    const reason = { code: 'run.maxattempts', params: { n: '2' } };
    const last = ended(1);
    const exhausted = aTask('failed', { ...last, status: { ...last.status!, reason } });
    expect(evaluate(aService(), [exhausted])).toMatchObject({
      reason: 'Down, 0 of 1 running. Gave up after 2 attempts. The container exited with code 1.',
    });
    expect(evaluate(aService(), [aTask('complete', ended(0))])).toMatchObject({
      reason: expect.stringMatching(
        /^Not restarted because of the restart policy \(any\)\. .*exited with code 0/,
      ) as string,
    });
    const next = aTask('pending', { id: 't2', createdAtMs: 5 });
    expect(evaluate(aService(), [exhausted, next]).state).toBe('waiting');
  });

  test('is reached when a one-shot task completes', () => {
    const { spec } = aService();
    const restart = { condition: 'on-failure' as const };
    const once = aService({ spec: { ...spec, task: { ...spec.task, restart } } });
    expect(evaluate(once, [aTask('complete', ended(0))]).state).toBe('converged');
    expect(evaluate(once, [aTask('failed', ended(1))]).state).toBe('failed');
  });

  test('fails in a crash loop, even with exit code 0', () => {
    const loop = (count: number): Task =>
      aTask('pending', { loop: { count, sinceMs: NOW - 20_000, lastMs: NOW - 1000, exitCode: 0 } });
    expect(evaluate(aService(), [loop(3)])).toMatchObject({ state: 'waiting', task: { id: 't1' } });
    expect(evaluate(aService(), [loop(5)])).toMatchObject({
      state: 'failed',
      reason: expect.stringMatching(
        /^Crash loop, .* Exited 5 times since .*, most recently with code 0/,
      ) as string,
    });
  });

  test.each(['shutdown', 'orphaned'] as const)(
    'waits for a task that has inherited a crash loop from one that ended as %s',
    (state) => {
      const loop = { count: 5, sinceMs: NOW - 900_000, lastMs: NOW - 200_000, exitCode: 137 };
      const moved = aTask(state, { loop, desiredState: 'shutdown' });
      const next = { id: 't2', createdAtMs: 1, loop };
      expect(evaluate(aService(), [moved, aTask('starting', next)]).state).toBe('waiting');

      const exited = aTask('failed', { ...next, ...ended(1) });
      const retry = aTask('ready', { id: 't3', createdAtMs: 2, loop: { ...loop, count: 6, lastMs: NOW } });
      expect(evaluate(aService(), [moved, exited, retry]).state).toBe('failed');
    },
  );

  test('of a job is reached when all its tasks have completed', () => {
    const mode = { type: 'replicated-job' as const, maxConcurrent: 1, totalCompletions: 3 };
    const job = (completed: number): ServiceView =>
      aService({ tasks: { running: 0, desired: 1, completed } }, mode);
    expect(evaluate(job(1), [aTask('complete', ended(0))], job(0)).state).toBe('waiting');
    expect(evaluate(job(3), [], job(0)).state).toBe('converged');
    expect(evaluate(job(1), [aTask('failed', ended(3))], job(0)).state).toBe('failed');
  });
});

describe('the wait deadline', () => {
  test('expires after the timeout, or after a period without progress', () => {
    const limited = new WaitDeadline(5000, 0);
    expect(limited.check('0/1', { hasReason: true }, 4999)).toBeUndefined();
    expect(limited.check('1/1', { hasReason: true }, 5000)).toBe('timed out after 5s');
    const unlimited = new WaitDeadline(undefined, 0);
    expect(unlimited.check('0/2', { hasReason: true }, 1000)).toBeUndefined();
    expect(unlimited.check('1/2', { hasReason: true }, 50_000)).toBeUndefined();
    expect(unlimited.check('1/2', { hasReason: true }, 110_000)).toBe('no progress for 1m');
    expect(unlimited.check('1/2', { hasReason: false, isBusy: true }, 10_000_000)).toBeUndefined();
  });
});

describe('convergence of tasks that run to completion', () => {
  test.each<ServiceMode>([
    { type: 'global-job' },
    { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
  ])('fails when the current run of a $type fails, regardless of earlier runs', (mode) => {
    const view = aService({ jobIteration: 1, tasks: { running: 0, desired: 0, completed: 0 } }, mode);
    const tasks = [
      aTask('complete', { ...ended(0), jobIteration: 0 }),
      aTask('failed', { ...ended(1), jobIteration: 1, createdAtMs: 1 }),
    ];
    expect(evaluate(view, tasks, view).state).toBe('failed');
  });

  test('waits while one replica of a one-shot service has completed and another has not', () => {
    const { spec, ...rest } = aService(
      { tasks: { running: 0, desired: 2 } },
      { type: 'replicated', replicas: 2 },
    );
    const view = {
      ...rest,
      spec: { ...spec, task: { ...spec.task, restart: { condition: 'none' as const } } },
    };
    expect(evaluate(view, [aTask('complete', ended(0)), aTask('preparing', { slot: 2 })], view).state).toBe(
      'waiting',
    );
  });
});

describe('an update alongside the last good revision', () => {
  const serving = { tasks: { running: 1, desired: 1 }, lastGood: { spec: aService().spec, specVersion: 4 } };
  const old = aTask('running', { id: 'old', specVersion: 4 });

  test('shows that the replacement is being prepared', () => {
    const view = aService({ ...serving, updateStatus: updateStatusOf('updating') });
    const tasks = [old, aTask('preparing', { desiredState: 'ready', createdAtMs: 1 })];
    expect(evaluate(view, tasks).text).toBe('1/1 running, updating, preparing 1 new task');
  });

  test('fails with the recorded cause, the retries and what serves', () => {
    const failure = { cause: 'task', message: 'web.1: no image' } as const;
    const updateStatus = { ...updateStatusOf('paused'), failure, retryUntilMs: NOW + 60_000 };
    expect(evaluate(aService({ ...serving, updateStatus }), [old])).toHaveProperty(
      'reason',
      expect.stringMatching(
        /^Update paused\. Cause: web.1: no image\. Retrying until .* keeps serving \(1 of 1/,
      ),
    );
  });
});

describe('staged updates and sleep', () => {
  const stage = {
    strategy: 'blue-green',
    specVersion: 5,
    firstVersion: 5,
    liveVersion: 5,
    weight: 100,
    target: 100,
    waitsFor: 'cleanup',
    sinceMs: 0,
  } as const;
  const old = aTask('running', { id: 'old', specVersion: 4 });

  test('the wait shows the step of a canary', () => {
    const stagedUpdate = { ...stage, liveVersion: 0, weight: 10, waitsFor: 'traffic' } as const;
    const view = aService({
      stagedUpdate,
      updateStatus: updateStatusOf('updating'),
      tasks: { running: 2, desired: 1 },
    });
    expect(evaluate(view, [old, aTask('running')])).toEqual({
      state: 'waiting',
      text: 'canary at 10%, waiting for more traffic',
    });
  });

  test('old tasks that are kept for a rollback do not count as replicas', () => {
    const view = (running: number) => aService({ stagedUpdate: stage, tasks: { running, desired: 1 } });
    expect(evaluate(view(1), [old, aTask('preparing')])).toMatchObject({
      state: 'waiting',
      text: '0/1 running',
    });
    expect(evaluate(view(2), [old, aTask('running')])).toMatchObject({
      state: 'converged',
      text: '1/1 running',
    });
    expect(evaluate(view(2), [{ ...old, desiredState: 'shutdown' }, aTask('running')]).state).toBe('waiting');
  });

  test('a sleeping service has converged', () => {
    const view = aService({ sleeping: { sinceMs: 0 }, tasks: { running: 0, desired: 0 } });
    expect(evaluate(view)).toMatchObject({ state: 'converged', text: 'sleeping' });
  });
});
