import { describe, expect, test } from 'vitest';

import { en } from './en.ts';
import { explainReason } from './explain.ts';
import type { ServiceFacts, TaskFacts } from './facts.ts';
import { serviceProblem } from './problems.ts';
import { summarise } from './service-state.ts';

const NOW = 1_000_000_000;
const META = { version: 1, createdAtMs: 0, updatedAtMs: 0, specVersion: 1 };
const JOB = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;

function service(
  spec: Partial<ServiceFacts['spec']> = {},
  overrides: Partial<ServiceFacts> = {},
): ServiceFacts {
  const defaults = {
    name: 'web',
    task: { container: { image: 'web' } },
    mode: { type: 'replicated', replicas: 1 },
  } as const;
  return { ...META, id: 's', spec: { ...defaults, ...spec }, ...overrides };
}

function task(state: TaskFacts['status']['state'], overrides: Partial<TaskFacts> = {}): TaskFacts {
  const desiredState = state === 'complete' || state === 'failed' ? 'shutdown' : 'running';
  const status = { state, atMs: 0, message: '', container: state === 'failed' ? { exitCode: 3 } : {} };
  return {
    ...META,
    id: state,
    serviceId: 's',
    serviceName: 'web',
    slot: 1,
    image: 'web',
    networks: [],
    status,
    desiredState,
    ...overrides,
  };
}

function describeState(of: ServiceFacts, tasks: readonly TaskFacts[]): string {
  const summary = summarise(of, tasks, () => undefined, NOW);
  const problem = serviceProblem(of, summary, () => undefined);
  const text =
    problem === undefined
      ? summary.state.label
      : explainReason(problem, { texts: en, time: String }).headline;
  return `${summary.state.family}: ${text}`;
}

describe.each([
  ['replicated', {}, {}],
  ['global', { mode: { type: 'global' } }, { slot: 0, nodeId: 'n1' }],
] as const)('a %s one-shot service', (_mode, spec, position) => {
  const once = service({ ...spec, task: { container: { image: 'web' }, restart: { condition: 'none' } } });

  test('is complete after exit code 0', () => {
    expect(describeState(once, [task('complete', position)])).toBe('ok: service.jobDone');
  });

  test('is down after any other exit code', () => {
    expect(describeState(once, [task('failed', position)])).toMatch(/^bad: Down.*exited with code 3/);
  });
});

test.each([JOB, { type: 'global-job' } as const])(
  'the state of a $type depends only on its current run',
  (mode) => {
    const job = service({ mode }, { jobIteration: 1 });
    const [before, now] = [{ jobIteration: 0 }, { jobIteration: 1, createdAtMs: 5 }];
    expect(describeState(job, [task('complete', before), task('failed', now)])).toBe(
      'bad: Job failed, 0 of 1 completed. The container exited with code 3.',
    );
    expect(describeState(job, [task('failed', before), task('complete', now)])).toBe('ok: service.jobDone');
  },
);

test('an update names the dependency that it waits for, and the one that failed', () => {
  const updateStatus = { state: 'updating', startedAtMs: 0, message: '' } as const;
  const held = (waitingFor: NonNullable<ServiceFacts['waitingFor']>): string =>
    describeState(service({}, { updateStatus, waitingFor }), [task('running')]);
  expect(held({ service: 'api' })).toBe('go: Waiting for dependency api.');
  expect(held({ service: 'api', failure: { service: 'db', cause: 'rolledBack' } })).toBe(
    'warn: Blocked by dependency api. The update of dependency db was rolled back.',
  );
});

test('a pending health check is shown with its program but not its arguments', () => {
  const healthcheck = { test: ['CMD-SHELL', 'mysqladmin ping -psecret'] };
  const status = { state: 'starting', atMs: 0, message: '', container: { health: 'starting' } } as const;
  expect(
    describeState(service({ task: { container: { image: 'web', healthcheck } } }), [
      task('starting', { status }),
    ]),
  ).toBe(
    'bad: Down, 0 of 1 running. The container is running, but its health check (mysqladmin) has not passed yet.',
  );
});
