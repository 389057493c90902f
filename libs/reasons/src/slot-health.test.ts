import { describe, expect, test } from 'vitest';

import { explainReason } from './explain.ts';
import type { NodeFacts, ServiceFacts, TaskFacts } from './facts.ts';
import { LANGUAGES } from './languages.ts';
import { serviceProblem } from './problems.ts';
import { summarise } from './service-state.ts';
import { countTasks } from './task-counts.ts';
import { taskStateAt } from './view-state.ts';

const NOW = 1_000_000_000;
const NOT_FOUND = { code: 'image.notfound', params: { ref: 'web:2', registry: 'docker.io' } };
const loop = { count: 3, sinceMs: NOW - 10_000, lastMs: NOW };

/** Creates a task of slot 1. A higher `order` is newer. */
function task(order: number, state: TaskFacts['status']['state'], part: Partial<TaskFacts> = {}): TaskFacts {
  return {
    id: `t${String(order)}`,
    version: 1,
    createdAtMs: order,
    updatedAtMs: NOW,
    serviceId: 's',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    image: 'web:2',
    specVersion: 2,
    status: { state, atMs: NOW, message: state, ...(state === 'rejected' ? { reason: NOT_FOUND } : {}) },
    desiredState: 'running',
    networks: [],
    ...part,
  };
}

function service(mode: ServiceFacts['spec']['mode'], part: Partial<ServiceFacts> = {}): ServiceFacts {
  const spec = { name: 'web', task: { container: { image: 'web:2' } }, mode };
  return { id: 's', version: 1, createdAtMs: 0, updatedAtMs: 0, spec, specVersion: 2, ...part };
}

const nodeOf = (id: string): NodeFacts => ({
  id,
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  spec: { role: 'worker', availability: 'active' },
  status: { state: id === 'down' ? 'down' : 'ready', addr: '' },
});

const ONE = { type: 'replicated', replicas: 1 } as const;
const GLOBAL = { type: 'global' } as const;
const rejected = task(2, 'rejected', { desiredState: 'shutdown' });
const summary = (of: ServiceFacts, tasks: readonly TaskFacts[]) => summarise(of, tasks, nodeOf, NOW);

describe.each([
  [ONE, 1],
  [GLOBAL, 0],
] as const)('the summary and the API agree on a slot of %o', (mode, slot) => {
  const old = task(1, 'running', { specVersion: 1 });
  test.each([
    ['whose start-first replacement is rejected', [old, task(2, 'rejected')], 1],
    ['whose start-first replacement is retried', [old, rejected, task(3, 'preparing', { loop })], 1],
    [
      'whose old task is on a node that is down',
      [{ ...old, nodeId: 'down' }, task(2, 'rejected', { nodeId: 'down' })],
      0,
    ],
    ['that waits for its restart delay', [rejected, task(3, 'ready', { desiredState: 'ready' })], 0],
  ])('%s', (_name, ofSlot, up) => {
    const tasks = ofSlot.map((each) => ({ ...each, slot, spec: service(mode).spec.task }));
    const { healthy, desired, bar } = summary(service(mode), tasks);
    expect([healthy, desired, bar.filter((family) => family === 'ok').length]).toEqual([up, 1, up]);
    expect(countTasks(service(mode), tasks, nodeOf)).toEqual({ running: up, desired: 1 });
  });
});

describe('a service whose tasks are rejected', () => {
  const job = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;

  test.each([
    [ONE, [task(2, 'rejected')]],
    [ONE, [rejected, task(3, 'preparing')]],
    [ONE, [rejected, task(3, 'assigned', { loop })]],
    [job, [rejected, task(3, 'assigned', { loop })]],
  ])('%#: reports the failed pull, and no exits', (mode, tasks) => {
    const finding = serviceProblem(service(mode), summary(service(mode), tasks), nodeOf)!;
    expect(explainReason(finding, { texts: LANGUAGES.en, time: String }).headline).toBe(
      'Image pull failed, 0 of 1 running. Image web:2 was not found in docker.io.',
    );
  });

  test('failed to start if the image is not the cause', () => {
    const status = { ...rejected.status, reason: { code: 'start.mount' } };
    const tasks = [{ ...rejected, status }, task(3, 'assigned', { loop })];
    expect(summary(service(ONE), tasks).state).toMatchObject({ label: 'service.startFailed', family: 'bad' });
  });

  test('is healthy as soon as a retry runs', () => {
    const found = summary(service(ONE), [rejected, task(3, 'running', { loop })]);
    expect(found).toMatchObject({ healthy: 1, loop: undefined, state: { label: 'service.healthy' } });
  });

  test('has tasks that are shown as rejected instead of in a crash loop, until one runs', () => {
    const glyphOf = (state: 'preparing' | 'running') =>
      taskStateAt(task(3, state, { loop }), undefined, NOW).glyph;
    expect([glyphOf('preparing'), glyphOf('running')]).toEqual(['rejected', 'running']);
  });

  test('does not blame the image of an earlier version', () => {
    const tasks = [{ ...rejected, specVersion: 1 }, task(3, 'preparing')];
    expect(summary(service(ONE), tasks).state.label).toBe('service.down');
  });
});

test.each([
  ['rollback_started', 'go'],
  ['rollback_completed', 'ok'],
] as const)('only an automatic rollback is a warning in the state %s', (state, family) => {
  const automatic = service(ONE, { updateStatus: { state, startedAtMs: 0, message: '' } });
  const familyOf = (of: ServiceFacts) => summary(of, [task(1, 'running')]).state.family;
  expect([familyOf(automatic), familyOf({ ...automatic, previousSpec: automatic.spec })]).toEqual([
    'warn',
    family,
  ]);
});
