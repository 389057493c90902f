import { describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import type { PortConfig, Task, TaskState, TaskStatus } from '@skep/model';

import { failedStatus, nextStep, type ObservedContainer, type TaskSnapshot } from './task-machine.ts';

const NOW = 1_000;
const none: ObservedContainer = { kind: 'none' };
const created: ObservedContainer = { kind: 'created', id: 'c1' };
const running: ObservedContainer = { kind: 'running', id: 'c1', pid: 7, health: 'none' };
const exited = (exitCode: number, extra: object = {}): ObservedContainer => ({
  kind: 'exited',
  id: 'c1',
  exitCode,
  isOomKilled: false,
  error: '',
  ...extra,
});

function situation(
  state: TaskState,
  desiredState: TaskState,
  container: ObservedContainer,
  extra: Partial<TaskSnapshot> = {},
): TaskSnapshot {
  const status: TaskStatus = { state, atMs: 1, message: '' };
  const task: Task = {
    id: 't1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: 's1',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image: 'busybox' } },
    specVersion: 1,
    status: { state: 'assigned', atMs: 0, message: '' },
    desiredState,
    networks: [],
  };
  return {
    task,
    isAssigned: true,
    status,
    container,
    isStopping: false,
    postStart: 'done',
    nowMs: NOW,
    ...extra,
  };
}

const VOLUME = { type: 'volume', source: 'data', target: '/data' } as const;
const PORT = { protocol: 'tcp', targetPort: 80, publishedPort: 80 } as const;

/** A ready task that waits for its predecessor in the slot to stop. */
function waitingFor(
  container: Partial<Task['spec']['container']>,
  endpointPorts: PortConfig[] = [],
): TaskSnapshot {
  const { task, ...rest } = situation('ready', 'ready', created);
  const spec = { ...task.spec, container: { ...task.spec.container, ...container } };
  return { ...rest, task: { ...task, spec, endpointPorts } };
}

describe('nextStep', () => {
  test.each<[string, TaskSnapshot, string]>([
    ['accepts an assigned task', situation('assigned', 'running', none), 'report accepted'],
    ['moves an accepted task to preparing', situation('accepted', 'running', none), 'report preparing'],
    ['creates the container while preparing', situation('preparing', 'running', none), 'prepare'],
    ['reports ready once the container exists', situation('preparing', 'running', created), 'report ready'],
    ['sets up the container of a ready task', situation('ready', 'ready', created), 'makeReady'],
    ['waits after the setup', situation('ready', 'ready', created, { isPrepared: true }), 'wait'],
    ['skips the setup of a task with mounts', waitingFor({ mounts: [VOLUME] }), 'wait'],
    ['skips the setup of a task with host ports', waitingFor({}, [{ ...PORT, publishMode: 'host' }]), 'wait'],
    ['sets up a task with ingress ports', waitingFor({}, [{ ...PORT, publishMode: 'ingress' }]), 'makeReady'],
    [
      'moves a ready task to starting when it should run',
      situation('ready', 'running', created),
      'report starting',
    ],
    ['starts the container of a starting task', situation('starting', 'running', created), 'start'],
    ['reports running once the container runs', situation('starting', 'running', running), 'report running'],
    [
      'stays in starting until the container is healthy',
      situation('starting', 'running', { ...running, health: 'starting' }),
      'report starting',
    ],
    [
      'reports running once the container is healthy',
      situation('starting', 'running', { ...running, health: 'healthy' }),
      'report running',
    ],
    [
      'stops an unhealthy container',
      situation('running', 'running', { ...running, health: 'unhealthy' }),
      'stop',
    ],
    ['waits while the task runs', situation('running', 'running', running), 'wait'],
    ['reports complete on exit code 0', situation('running', 'running', exited(0)), 'report complete'],
    ['reports failed on a non-zero exit code', situation('running', 'running', exited(3)), 'report failed'],
    ['reports failed if the container is gone', situation('running', 'running', none), 'report failed'],
    ['stops a running container on shutdown', situation('running', 'shutdown', running), 'stop'],
    [
      'waits for a stopping container',
      situation('running', 'shutdown', running, { isStopping: true }),
      'wait',
    ],
    [
      'reports shutdown after the container exits',
      situation('running', 'shutdown', exited(143)),
      'report shutdown',
    ],
    [
      'shuts down a task that never started immediately',
      situation('accepted', 'shutdown', none),
      'report shutdown',
    ],
    ['keeps the state of a finished task', situation('complete', 'shutdown', exited(0)), 'wait'],
    [
      'removes the container of an unassigned task',
      situation('complete', 'shutdown', exited(0), { isAssigned: false }),
      'remove',
    ],
    [
      'stops the container of an unassigned task first',
      situation('running', 'running', running, { isAssigned: false }),
      'stop',
    ],
    [
      'forgets an unassigned task without a container',
      situation('shutdown', 'shutdown', none, { isAssigned: false }),
      'forget',
    ],
    ['treats desired state remove as shutdown', situation('running', 'remove', exited(0)), 'report shutdown'],
  ])('%s', (_name, input, expected) => {
    const step = nextStep(input);
    expect(step.kind === 'report' ? `report ${step.status.state}` : step.kind).toBe(expected);
  });

  test('reports the wait for the health check once', () => {
    const input = situation('starting', 'running', { ...running, health: 'starting' });
    const step = nextStep(input);
    expect(step).toMatchObject({ status: { container: { health: 'starting' } } });
    expect(step.kind === 'report' && nextStep({ ...input, status: step.status }).kind).toBe('wait');
  });

  test("reports an exit with Swarm's message and a reason code", () => {
    const failed = nextStep(situation('running', 'running', exited(3)));
    expect(failed).toMatchObject({
      kind: 'report',
      status: {
        err: 'task: non-zero exit (3)',
        reason: { code: 'run.exit', params: { code: '3' } },
        container: { containerId: 'c1', exitCode: 3 },
        atMs: NOW,
      },
    });
    const oom = nextStep(situation('running', 'running', exited(137, { isOomKilled: true })));
    expect(oom).toMatchObject({ status: { reason: { code: 'run.oom' }, container: { oomKilled: true } } });
  });

  test('fails a task whose unhealthy container was stopped', () => {
    const step = nextStep(situation('running', 'running', exited(143), { isStopping: true }));
    expect(step).toMatchObject({ status: { state: 'failed', reason: { code: 'run.health' } } });
  });
});

test('failedStatus rejects a task during preparation, and fails it during the start', () => {
  const error = new SwarmError('not_found', 'No such image: nope:latest');
  expect(failedStatus(situation('preparing', 'running', none), 'prepare', error)).toMatchObject({
    state: 'rejected',
    err: 'No such image: nope:latest',
    reason: { code: 'image.notfound' },
  });
  expect(
    failedStatus(situation('starting', 'running', created), 'start', new SwarmError('internal', 'x')),
  ).toMatchObject({ state: 'failed', reason: { code: 'start.runtime' } });
});

describe('a task with a lease', () => {
  test('does not start without it', () => {
    expect(nextStep(situation('ready', 'running', created, { lease: 'awaited' }))).toMatchObject({
      status: { state: 'ready', reason: { code: 'start.lease' } },
    });
    expect(nextStep(situation('starting', 'running', created, { lease: 'awaited' })).kind).toBe('wait');
    expect(nextStep(situation('starting', 'running', created, { lease: 'held' })).kind).toBe('start');
  });

  test('has not failed if the guard has killed it, while it ran or while it started', () => {
    const status = { state: 'shutdown', reason: { code: 'run.lease' } };
    expect(nextStep(situation('running', 'running', exited(137), { lease: 'lost' }))).toMatchObject({
      status,
    });
    const starting = situation('starting', 'running', created, { lease: 'lost' });
    expect(failedStatus(starting, 'start', new SwarmError('internal', 'killed'))).toMatchObject(status);
  });
});

test('a lost task whose start was forgotten in a power loss reports the exit of its container', () => {
  expect(nextStep(situation('ready', 'ready', exited(137)))).toMatchObject({ status: { state: 'starting' } });
  expect(nextStep(situation('starting', 'ready', exited(137)))).toMatchObject({
    status: { state: 'failed' },
  });
});
