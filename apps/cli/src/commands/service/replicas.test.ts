import { expect, test } from 'vitest';

import type { Node, Service, ServiceMode, Task } from '@skep/model';
import { countSlots, countTasks, summarise, taskFacts } from '@skep/reasons';

import { formatCounts, formatReplicas } from './replicas.ts';

const NOW = 1_000_000_000;
const META = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
const TASK_SPEC = { container: { image: 'web:1' } };

function service(mode: ServiceMode, part: Partial<Service> = {}): Service {
  return { ...META, id: 's', specVersion: 1, spec: { name: 'web', task: TASK_SPEC, mode }, ...part };
}

function task(state: Task['status']['state'], part: Partial<Task> = {}): Task {
  return {
    ...META,
    id: 't',
    serviceId: 's',
    serviceName: 'web',
    slot: 1,
    nodeId: 'ready',
    spec: TASK_SPEC,
    specVersion: 1,
    status: { state, atMs: NOW, message: '' },
    desiredState: state === 'complete' ? 'shutdown' : 'running',
    networks: [],
    ...part,
  };
}

/** A node's ID is its state. */
const nodeOf = (id: string): Node => ({
  ...META,
  id,
  spec: { role: 'worker', availability: 'active' },
  status: { state: id as Node['status']['state'], addr: '' },
});

const ONE = service({ type: 'replicated', replicas: 1 });
const GLOBAL = service({ type: 'global' });
const JOB = service({ type: 'replicated-job', maxConcurrent: 1, totalCompletions: 2 });
const ONE_SHOT: Service = {
  ...ONE,
  spec: { ...ONE.spec, task: { ...TASK_SPEC, restart: { condition: 'none' } } },
};
const STOPPED = { ...ONE, stopped: { by: 'user:ada', sinceMs: 0 } };
const SCHEDULED = {
  ...JOB,
  schedule: { runs: [], suspended: { by: 'user:ada', sinceMs: 0 } },
} as unknown as Service;
const running = task('running');
const done = task('complete');
const unhealthy = task('running', { status: { ...running.status, container: { health: 'unhealthy' } } });
const looping = task('running', { loop: { count: 3, sinceMs: NOW - 9000, lastMs: NOW, exitCode: 1 } });
const onNode = (nodeId: string): Task => task('running', { slot: 0, nodeId });

function viewOf(of: Service, tasks: readonly Task[]) {
  const summary = summarise(of, tasks.map(taskFacts), nodeOf, NOW);
  return { summary, view: { ...of, tasks: countTasks(of, tasks, nodeOf), slots: countSlots([summary]) } };
}

test.each<[string, Service, Task[], string, string]>([
  ['a healthy service', ONE, [running], '1/1', '1/1'],
  ['an unhealthy task', ONE, [unhealthy], '0/1', '0/1'],
  ['a crash loop between two exits', ONE, [looping], '0/1', '0/1'],
  ['a start-first update', ONE, [running, task('running', { id: 'new', createdAtMs: 1 })], '1/1', '1/1'],
  ['a node in an unknown state', GLOBAL, [onNode('ready'), onNode('unknown')], '1/2', '1/2'],
  ['a global service without nodes', GLOBAL, [], '0/0', '0/0'],
  ['a running job', JOB, [done, task('running', { slot: 2 })], '1/2', '1/1 (1/2 completed)'],
  ['a completed job', JOB, [done, { ...done, slot: 2 }], '2/2', '0/1 (2/2 completed)'],
  [
    'a completed global job',
    service({ type: 'global-job' }),
    [{ ...done, slot: 0 }],
    '1/1',
    '0/0 (1 completed)',
  ],
  ['a completed one-shot service', ONE_SHOT, [done], '1/1', '1/1 (1 completed)'],
  ['a scheduled job between runs', SCHEDULED, [done], '1/1', '1/1 (suspended)'],
  ['a stopped stack', STOPPED, [task('shutdown')], '0/0', '0/0 (stopped)'],
])('the console, stack ls and service ls agree on %s', (...[_name, of, tasks, counts, replicas]) => {
  const { summary, view } = viewOf(of, tasks);
  expect(`${String(summary.healthy)}/${String(summary.desired)}`).toBe(counts);
  expect([formatCounts(view), formatReplicas(view, NOW)]).toEqual([counts, replicas]);
});

test('0/0 appears only after the last task has stopped', () => {
  const stopping = [task('running', { desiredState: 'remove' })];
  const zero = service({ type: 'replicated', replicas: 0 });
  expect([zero, STOPPED].map((of) => formatReplicas(viewOf(of, stopping).view, NOW))).toEqual([
    '1/0',
    '1/0 (stopped)',
  ]);
});

test('a manager without slot counts is shown with its task counts', () => {
  expect(formatCounts({ tasks: { running: 2, desired: 3 } })).toBe('2/3');
});
