import { describe, expect, test } from 'vitest';

import type { ServiceView } from '@skep/contract';
import type { Task, UpdateStatus } from '@skep/model';
import { explainReason, serviceProblem, summarise, taskFacts } from '@skep/reasons';

import { terminalReader } from '../terminal/locale.ts';
import { causeText, failureText, progressText, type ServiceSnapshot } from './service-text.ts';

const NOW = 1_000_000;

function aService(change: Partial<ServiceView> = {}): ServiceView {
  return {
    id: 's1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 5,
    spec: {
      name: 'web',
      task: { container: { image: 'x' } },
      mode: { type: 'replicated', replicas: 1 },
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
function snapshotOf(view: ServiceView, tasks: readonly Task[] = []): ServiceSnapshot {
  const problem = serviceProblem(view, summarise(view, tasks.map(taskFacts), nodeOf, NOW), nodeOf);
  return { view: { why: problem && explainReason(problem, reader), ...view }, tasks, nowMs: NOW, reader };
}

const failureOf = (view: ServiceView, tasks: readonly Task[]): string | undefined =>
  failureText(snapshotOf(view, tasks), { id: view.id, state: 'failed' });
const progressOf = (view: ServiceView, tasks: readonly Task[] = []): string =>
  progressText(snapshotOf(view, tasks));

const ended = (exitCode: number): Partial<Task> => ({
  desiredState: 'shutdown',
  status: { state: exitCode === 0 ? 'complete' : 'failed', atMs: 0, message: '', container: { exitCode } },
});

const serving = { tasks: { running: 1, desired: 1 }, lastGood: { spec: aService().spec, specVersion: 4 } };
const old = aTask('running', { id: 'old', specVersion: 4 });

describe('a failure', () => {
  test('names the outcome of the update and its cause', () => {
    const failed = aTask('failed', ended(3));
    const rolledBack = aService({ specVersion: 6, updateStatus: updateStatusOf('rollback_completed') });
    expect(failureOf(rolledBack, [failed])).toMatch(
      /rolled back\. Down, .* The container exited with code 3\.$/,
    );
    const paused = aService({ updateStatus: updateStatusOf('paused', 'update paused') });
    expect(failureOf(paused, [failed])).toMatch(/^Update paused\. The container exited with code 3/);
  });

  test("shows the manager's explanation unchanged", () => {
    const why = { code: 'service.paused', headline: 'A cause from a later version.', next: '' };
    const view = aService({ updateStatus: updateStatusOf('paused'), why });
    expect(failureOf(view, [aTask('failed', ended(3))])).toBe(why.headline);
  });

  test('of a rollback to a revision is reported as that of a rollback', () => {
    const updateStatus = { ...updateStatusOf('paused'), isRevisionRollback: true } as const;
    expect(failureOf(aService({ updateStatus }), [aTask('running')])).toBe(
      'The rollback failed and is paused.',
    );
  });

  test('names an image that does not exist', () => {
    const reason = { code: 'image.notfound', params: { ref: 'web:typo', registry: 'docker.io' } };
    const status = { state: 'rejected', atMs: 0, message: '', reason } as const;
    const rejected = aTask('rejected', { desiredState: 'shutdown', status });
    const retry = aTask('assigned', {
      id: 't2',
      createdAtMs: 1,
      loop: { count: 5, sinceMs: NOW - 20_000, lastMs: NOW },
    });
    const paused = aService({ updateStatus: updateStatusOf('paused') });
    expect([failureOf(aService(), [rejected, retry]), failureOf(paused, [rejected])]).toEqual([
      'Image pull failed, 0 of 1 running. Image web:typo was not found in docker.io.',
      'Update paused. Image web:typo was not found in docker.io. Down, 0 of 1 running.',
    ]);
  });

  test('names the restart policy that starts no replacement', () => {
    const reason = { code: 'run.maxattempts', params: { n: '2' } };
    const last = ended(1);
    const exhausted = aTask('failed', { ...last, status: { ...last.status!, reason } });
    expect(failureOf(aService(), [exhausted])).toBe(
      'Down, 0 of 1 running. Gave up after 2 attempts. The container exited with code 1.',
    );
    expect(failureOf(aService(), [aTask('complete', ended(0))])).toMatch(
      /^Not restarted because of the restart policy \(any\)\. .*exited with code 0/,
    );
  });

  test('in a crash loop with exit code 0 suggests running once', () => {
    const loop = { count: 5, sinceMs: NOW - 20_000, lastMs: NOW - 1000, exitCode: 0 };
    expect(failureOf(aService(), [aTask('pending', { loop })])).toMatch(
      /^Crash loop, .* Exited 5 times since .*, most recently with code 0.*meant to run once/,
    );
  });

  test('has the recorded cause, the retries and what serves', () => {
    const failure = { cause: 'task', message: 'web.1: no image' } as const;
    const updateStatus = { ...updateStatusOf('paused'), failure, retryUntilMs: NOW + 60_000 };
    expect(failureOf(aService({ ...serving, updateStatus }), [old])).toMatch(
      /^Update paused\. Cause: web.1: no image\. Retrying until .* keeps serving \(1 of 1/,
    );
  });
});

describe('the progress', () => {
  test('shows a rollback to a revision, and a replacement that is being prepared', () => {
    const updateStatus = updateStatusOf('updating');
    const tasks = [old, aTask('preparing', { desiredState: 'ready', createdAtMs: 1 })];
    expect(progressOf(aService({ ...serving, updateStatus }), tasks)).toBe(
      '1/1 running, updating, preparing 1 new task',
    );
    expect(
      progressOf(aService({ ...serving, updateStatus: { ...updateStatus, isRevisionRollback: true } })),
    ).toBe('1/1 running, rollback started');
  });

  test('has the cause of a delay', () => {
    const result = { id: 's1', state: 'inProgress' } as const;
    const status = { state: 'pending', atMs: 0, message: '', err: 'no suitable node' } as const;
    expect(causeText(snapshotOf(aService(), [aTask('pending', { status })]), result)).toBe(
      'web.1: no suitable node',
    );
    expect(causeText(snapshotOf(aService({ waitingFor: { service: 'db' } })), result)).toContain('db');
    expect(causeText(snapshotOf(aService(), [aTask('preparing')]), result)).toBeUndefined();
  });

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

  test('shows the step of a canary', () => {
    const stagedUpdate = { ...stage, liveVersion: 0, weight: 10, waitsFor: 'traffic' } as const;
    const view = aService({ stagedUpdate, updateStatus: updateStatusOf('updating') });
    expect(progressOf(view, [old, aTask('running')])).toBe('canary at 10%, waiting for more traffic');
  });

  test('does not count old tasks that are kept for a rollback', () => {
    const view = (running: number) => aService({ stagedUpdate: stage, tasks: { running, desired: 1 } });
    expect(progressOf(view(1), [old, aTask('preparing')])).toBe('0/1 running');
    expect(progressOf(view(2), [old, aTask('running')])).toBe('1/1 running');
  });

  test('shows that a service sleeps', () => {
    expect(progressOf(aService({ sleeping: { sinceMs: 0 } }))).toBe('sleeping');
  });
});
