import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { globalTimers } from '@skep/kernel/testing';
import type { TaskStatus } from '@skep/model';
import type { WireTask } from '@skep/wire';

import { ReadinessProbe } from './readiness-probe.ts';
import { nextStep, type Health, type TaskSnapshot } from './task-machine.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const STARTING: TaskStatus = { state: 'starting', atMs: 0, message: 'starting' };
const FAILURE = { code: 'run.readiness', params: { last: 'no database' } };

/** Runs the probe and the state machine for a running container, with an interval of 5 s and 3 retries. */
class ProbedTask {
  result = { exitCode: 0, isTimedOut: false, output: 'connecting\nno database\n' };
  health: Health = 'none';
  desiredState: WireTask['desiredState'] = 'running';
  checks = 0;
  readonly reports: TaskStatus[] = [];
  readonly otherSteps: string[] = [];
  readonly #labels: Record<string, string>;
  readonly #probe: ReadinessProbe;
  status: TaskStatus;

  constructor(labels: Record<string, string> = {}, status = STARTING) {
    this.#labels = { 'skep.readiness.command': 'ready', ...labels };
    this.status = status;
    const run = () => {
      this.checks += 1;
      return Promise.resolve({ ...this.result, output: Buffer.from(this.result.output) });
    };
    this.#probe = new ReadinessProbe({ execs: { run }, timers: globalTimers }, () => this.#reconcile());
  }

  /** Lets time pass, while checks end with `exitCode`. */
  async pass(seconds: number, exitCode: number): Promise<void> {
    this.result.exitCode = exitCode;
    this.#reconcile();
    await vi.advanceTimersByTimeAsync(seconds * 1000);
  }

  #reconcile(): void {
    const snapshot: TaskSnapshot = {
      task: {
        labels: this.#labels,
        desiredState: this.desiredState,
        spec: { container: { image: 'a' } },
      } as WireTask,
      status: this.status,
      container: { kind: 'running', id: 'c1', pid: 1, health: this.health },
      isAssigned: true,
      isStopping: false,
      postStart: 'done',
      nowMs: 0,
    };
    const step = nextStep({ ...snapshot, probe: this.#probe.follow(snapshot) });
    if (step.kind === 'report') {
      this.status = step.status;
      this.reports.push(step.status);
      this.#reconcile();
    } else if (step.kind !== 'wait') {
      this.otherSteps.push(step.kind);
    }
  }
}

test('a task is starting until its first success', async () => {
  const task = new ProbedTask();
  await task.pass(60, 1);
  expect(task.status).toMatchObject({ state: 'starting', reason: FAILURE });
  expect(task.reports).toHaveLength(2);
  await task.pass(1, 0);
  expect(task.status).toMatchObject({ state: 'running', readiness: 'ready' });
  expect(task.status.reason).toBeUndefined();
});

test('only consecutive failures make a task unready, and they never stop it', async () => {
  const task = new ProbedTask();
  await task.pass(2, 0);
  task.reports.length = 0;
  for (const exitCode of [1, 1, 0, 1, 1]) {
    await task.pass(5, exitCode);
  }
  expect(task.reports).toEqual([]);
  await task.pass(3600, 1);
  await task.pass(5, 0);
  expect(task.reports).toMatchObject([
    { state: 'running', readiness: 'failing', reason: FAILURE },
    { state: 'running', readiness: 'ready' },
  ]);
  expect(task.otherSteps).toEqual([]);
});

test('a standby counts as running, and a change of role needs no retries', async () => {
  const task = new ProbedTask({ 'skep.readiness.standby-exit-code': '3' });
  await task.pass(60, 1);
  expect(task.status.state).toBe('starting');
  await task.pass(1, 3);
  expect(task.status).toMatchObject({ state: 'running', readiness: 'standby' });
  task.reports.length = 0;
  for (const exitCode of [0, 3, 1, 1, 1]) {
    await task.pass(5, exitCode);
  }
  expect(task.reports.map(({ readiness }) => readiness)).toEqual(['ready', 'standby', 'failing']);
});

test('a task is not checked before it is healthy', async () => {
  const task = new ProbedTask();
  task.health = 'starting';
  await task.pass(60, 0);
  expect([task.status.state, task.checks]).toEqual(['starting', 0]);
});

test.each([
  [{ isTimedOut: true }, { late: '5s' }],
  [{ output: '' }, { exit: '7' }],
])('the reason describes the result %o', async (result, params) => {
  const task = new ProbedTask();
  Object.assign(task.result, result);
  await task.pass(5, 7);
  expect(task.status.reason?.params).toEqual(params);
});

test.each([
  ['ready', 1, {}],
  ['failing', 1, { reason: FAILURE }],
] as const)('a task stays %s through a restart of swarmd', async (readiness, exitCode, rest) => {
  const task = new ProbedTask({}, { state: 'running', atMs: 0, message: 'started', readiness, ...rest });
  await task.pass(6, exitCode);
  expect([task.checks, task.reports]).toEqual([2, []]);
});

test('the checks end when the task has to stop', async () => {
  const task = new ProbedTask();
  await task.pass(0, 0);
  task.desiredState = 'shutdown';
  await task.pass(60, 0);
  expect(task.checks).toBe(1);
});
