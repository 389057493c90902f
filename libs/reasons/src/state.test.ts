import { describe, expect, test } from 'vitest';

import type { NodeFacts, ServiceFacts, TaskFacts } from './facts.ts';
import { faultTolerance, faultToleranceWith, faultToleranceWithout } from './managers.ts';
import { isOnVersion } from './rollout-state.ts';
import { START_GRACE_MS, summarise } from './service-state.ts';
import { slotsOf } from './slots.ts';
import { nodeState, stackState, occupiesNode, taskState, taskStateAt } from './view-state.ts';

const NOW = 1_000_000_000;

function task(part: Partial<TaskFacts> & { readonly state?: TaskFacts['status']['state'] } = {}): TaskFacts {
  const { state = 'running', ...rest } = part;
  return {
    id: 't1',
    version: 1,
    createdAtMs: NOW - 600_000,
    updatedAtMs: NOW,
    serviceId: 's',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    image: 'web:1',
    specVersion: 1,
    status: { state, atMs: NOW, message: state },
    desiredState: 'running',
    networks: [],
    ...rest,
  };
}

function node(part: Partial<NodeFacts> = {}): NodeFacts {
  return {
    id: 'n1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { role: 'worker', availability: 'active' },
    status: { state: 'ready', addr: '10.0.0.1' },
    ...part,
  };
}

function service(part: Partial<ServiceFacts> = {}, replicas = 2): ServiceFacts {
  return {
    id: 's',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { name: 'web', task: { container: { image: 'web:1' } }, mode: { type: 'replicated', replicas } },
    specVersion: 1,
    ...part,
  };
}

const summary = (
  of: ServiceFacts,
  tasks: readonly TaskFacts[],
  nodes: readonly NodeFacts[] = [node()],
  nowMs = NOW,
) => summarise(of, tasks, (id) => nodes.find((each) => each.id === id), nowMs);

describe('task', () => {
  test.each([
    [task(), 'task.running', 'ok'],
    [
      task({ status: { state: 'running', atMs: 0, message: '', container: { health: 'starting' } } }),
      'task.checking',
      'go',
    ],
    [
      task({ status: { state: 'running', atMs: 0, message: '', container: { health: 'unhealthy' } } }),
      'task.unhealthy',
      'bad',
    ],
    [task({ desiredState: 'shutdown' }), 'task.stopping', 'off'],
    [task({ state: 'rejected' }), 'task.rejected', 'bad'],
    [task({ state: 'complete', desiredState: 'complete' }), 'task.complete', 'off'],
    [task({ state: 'pending' }), 'task.pending', 'wait'],
  ] as const)('%#: %s', (row, label, family) => {
    expect(taskState(row)).toMatchObject({ label, family });
  });

  test('is unknown on an unreachable node, unless it has terminated', () => {
    const down = node({ status: { state: 'down', addr: '' } });
    expect(taskState(task(), down).label).toBe('task.unknown');
    expect(taskState(task({ state: 'failed' }), down).label).toBe('task.failed');
  });

  test.each([
    [task(), true],
    [task({ state: 'failed' }), true],
    [task({ state: 'failed', desiredState: 'shutdown' }), false],
    [task({ state: 'complete', desiredState: 'complete' }), false],
    [task({ desiredState: 'shutdown' }), true],
  ] as const)(
    '%#: occupies its node until it terminates, or until a failure is replaced',
    (row, expected) => {
      expect(occupiesNode(row)).toBe(expected);
    },
  );

  test('is not shown as failed on a node whose state is unknown', () => {
    const at = (state: 'down' | 'unknown') => taskStateAt(task(), node({ status: { state, addr: '' } }), NOW);
    expect(at('unknown')).toEqual({ family: 'wait', glyph: 'unknown', label: 'task.unknown' });
    expect(at('down').family).toBe('bad');
  });

  test('is bad in every phase of a crash loop, and recovers after it', () => {
    const loop = { count: 9, sinceMs: NOW - 50_000, lastMs: NOW, exitCode: 1 };
    const down = node({ status: { state: 'down', addr: '' } });
    const at = (row: TaskFacts, on = node(), nowMs = NOW) => taskStateAt(row, on, nowMs);
    const broken = { family: 'bad', glyph: 'attention' };
    expect(at(task({ loop }))).toEqual({ ...broken, label: 'task.again' });
    expect(at(task({ loop, state: 'ready' }))).toEqual({ ...broken, label: 'task.ready' });
    expect(at(task({ loop }), down).label).toBe('task.unknown');
    expect(at(task({ loop, state: 'failed' })).label).toBe('task.failed');
    expect(at(task({ loop, desiredState: 'shutdown' })).label).toBe('task.stopping');
    expect(at(task({ loop }), node(), NOW + 600_000)).toEqual(taskState(task()));
  });
});

describe('slots', () => {
  test('have the newest active task as current and the rest as history', () => {
    const slots = slotsOf([
      task({ id: 'a', createdAtMs: 1, state: 'failed', desiredState: 'shutdown' }),
      task({ id: 'b', createdAtMs: 2 }),
      task({ id: 'c', slot: 2, createdAtMs: 3 }),
    ]);
    expect(slots.map((slot) => [slot.key, slot.current?.id, slot.history.map(({ id }) => id)])).toEqual([
      ['1', 'b', ['a']],
      ['2', 'c', []],
    ]);
  });

  test('of a global service are its nodes', () => {
    const slots = slotsOf([
      task({ id: 'a', slot: 0, nodeId: 'n2' }),
      task({ id: 'b', slot: 0, nodeId: 'n1' }),
    ]);
    expect(slots.map((slot) => slot.key)).toEqual(['n1', 'n2']);
  });
});

describe('service', () => {
  test('is healthy when every slot is', () => {
    const found = summary(service(), [task(), task({ id: 't2', slot: 2 })]);
    expect(found).toMatchObject({
      healthy: 2,
      desired: 2,
      bar: ['ok', 'ok'],
      state: { label: 'service.healthy' },
    });
  });

  test('in global mode counts only eligible nodes, unless there are none', () => {
    const globalService = service({ spec: { ...service().spec, mode: { type: 'global' } } });
    const nodes = [node(), node({ id: 'n2', status: { state: 'down', addr: '' } })];
    const lost = task({ id: 't2', slot: 0, nodeId: 'n2', desiredState: 'shutdown' });
    expect(summary(globalService, [task({ slot: 0 }), lost], nodes)).toMatchObject({
      healthy: 1,
      desired: 1,
      bar: ['ok'],
      state: { label: 'service.healthy' },
    });
    expect(summary(globalService, [lost], nodes).state).toMatchObject({ label: 'service.down' });
  });

  test('is starting within the grace period, and down after it', () => {
    const fresh = [
      task({ state: 'starting', createdAtMs: NOW }),
      task({ id: 't2', slot: 2, state: 'starting', createdAtMs: NOW }),
    ];
    expect(summary(service(), fresh).state.label).toBe('service.starting');
    expect(summary(service(), fresh, [node()], NOW + START_GRACE_MS).state.label).toBe('service.down');
  });

  test('is degraded immediately when a slot has failed', () => {
    const tasks = [
      task(),
      task({ id: 'old', slot: 2, state: 'failed', desiredState: 'shutdown', createdAtMs: NOW - 5_000 }),
      task({ id: 'new', slot: 2, state: 'starting', createdAtMs: NOW }),
    ];
    const found = summary(service(), tasks);
    expect(found.state).toMatchObject({ label: 'service.degraded', params: { healthy: 1, desired: 2 } });
    expect(found.culprit?.id).toBe('old');
  });

  test('reports the number of unschedulable tasks', () => {
    const pending = task({
      id: 't2',
      slot: 2,
      status: { state: 'pending', atMs: NOW, message: '', reason: { code: 'sched.constraint' } },
    });
    expect(summary(service(), [task(), pending]).state).toMatchObject({
      label: 'service.unplaced',
      family: 'warn',
      params: { count: 1 },
    });
  });

  test('shows missing slots as waiting', () => {
    expect(summary(service({}, 3), [task()]).bar).toEqual(['ok', 'wait', 'wait']);
  });

  test.each([
    ['updating', 'service.updating', 'go'],
    ['paused', 'service.paused', 'warn'],
    ['rollback_started', 'service.rollingBack', 'warn'],
    ['rollback_paused', 'service.rollbackPaused', 'bad'],
    ['rollback_completed', 'service.rolledBack', 'warn'],
    ['completed', 'service.healthy', 'ok'],
  ] as const)('in update state %s has the label %s', (state, label, family) => {
    const of = service({ updateStatus: { state, startedAtMs: 0, message: '' } }, 1);
    expect(summary(of, [task()]).state).toMatchObject({ label, family });
  });

  test('counts the tasks of the new version as updated', () => {
    const of = service({ specVersion: 2, updateStatus: { state: 'updating', startedAtMs: 0, message: '' } });
    const tasks = [task({ specVersion: 2 }), task({ id: 't2', slot: 2, specVersion: 1 })];
    expect(summary(of, tasks).state.params).toEqual({ done: 1, total: 2 });
  });

  test('is off when scaled to zero, and done when it is a completed job', () => {
    expect(summary(service({}, 0), []).state).toMatchObject({ label: 'service.zero', family: 'off' });
    const job = service();
    const of: ServiceFacts = {
      ...job,
      spec: { ...job.spec, mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } },
    };
    expect(summary(of, [task({ state: 'complete', desiredState: 'complete' })]).state.label).toBe(
      'service.jobDone',
    );
  });
});

test('a stack has the state of its worst service', () => {
  const healthy = summary(service({}, 1), [task()]).state;
  const bad = summary(service(), []).state;
  expect(stackState([healthy, bad, bad])).toMatchObject({
    family: 'bad',
    label: 'stack.bad',
    params: { count: 2 },
  });
  expect(stackState([healthy])).toMatchObject({ family: 'ok', label: 'stack.ok' });
  expect(stackState([])).toMatchObject({ family: 'off', label: 'stack.empty' });
});

const manager = (id: string, reachability: 'reachable' | 'unreachable') =>
  node({
    id,
    spec: { role: 'manager', availability: 'active' },
    manager: { raftId: 1, addr: '', reachability, isLeader: false },
  });

test.each([
  [3, 0, 1],
  [3, 1, 0],
  [5, 0, 2],
  [1, 0, 0],
])('%i managers with %i unreachable tolerate %i more failures', (count, unreachable, tolerance) => {
  const nodes = Array.from({ length: count }, (_, index) =>
    manager(`m${String(index)}`, index < unreachable ? 'unreachable' : 'reachable'),
  );
  expect(faultTolerance(nodes).tolerance).toBe(tolerance);
});

test('predicts the fault tolerance after a promotion or demotion', () => {
  const lost = manager('m1', 'unreachable');
  const nodes = [lost, manager('m2', 'reachable'), manager('m3', 'reachable'), node({ id: 'w1' })];
  const down = node({ id: 'w2', status: { state: 'down', addr: '' } });
  const of = (managers: number, reachable: number, tolerance: number) => ({ managers, reachable, tolerance });
  expect(faultTolerance(nodes)).toEqual(of(3, 2, 0));
  expect(faultToleranceWith(nodes, node({ id: 'w1' }))).toEqual(of(4, 3, 0));
  expect(faultToleranceWith(nodes, down)).toEqual(of(4, 2, 0));
  expect(faultToleranceWith([...nodes, manager('m4', 'reachable')])).toEqual(of(5, 4, 1));
  expect(faultToleranceWithout(nodes, lost)).toEqual(of(2, 2, 0));
  expect(faultToleranceWithout([...nodes, manager('m4', 'reachable')], lost)).toEqual(of(3, 3, 1));
});

test('a node is drained only when all of its tasks have ended', () => {
  const drained = node({ spec: { role: 'worker', availability: 'drain' } });
  const stopping = task({ desiredState: 'shutdown' });
  expect(nodeState(drained, [task({ state: 'shutdown' }), stopping]).label).toBe('node.draining');
  expect(nodeState(drained, [task({ state: 'shutdown' })]).label).toBe('node.drained');
  expect(nodeState(drained).label).toBe('node.drain');
});

describe('a crash loop', () => {
  const ended = (exitCode: number, id: string, atMs: number) =>
    task({
      id,
      createdAtMs: atMs - 2_000,
      desiredState: 'shutdown',
      status: { state: exitCode === 0 ? 'complete' : 'failed', atMs, message: '', container: { exitCode } },
    });
  const loop = (exitCode: number) => ({ count: 9, sinceMs: NOW - 50_000, lastMs: NOW, exitCode });
  const phases = ['ready', 'starting', 'running'] as const;

  test.each([0, 3])('with exit code %i is reported in every phase, with the last terminated task', (code) => {
    for (const [at, state] of phases.entries()) {
      const now = task({ id: 'now', state, createdAtMs: NOW, loop: loop(code) });
      const found = summary(service({}, 1), [ended(code, 'last', NOW), now], [node()], NOW + at * 2_000);
      expect(found.state).toMatchObject({ family: 'bad', label: 'service.looping' });
      expect(found).toMatchObject({
        healthy: 0,
        bar: ['bad'],
        loop: { count: 9, exitCode: code, places: 1 },
      });
      expect(found.culprit?.id).toBe('last');
    }
  });

  test('in one of several slots degrades the service, even during an update', () => {
    const updateStatus = { state: 'updating' as const, startedAtMs: NOW, message: '' };
    const tasks = [task({ id: 'a', loop: loop(1) }), task({ id: 'b', slot: 2 })];
    const found = summary(service({ updateStatus }), tasks);
    expect(found.state).toMatchObject({ family: 'warn', params: { healthy: 1, desired: 2 } });
    expect(found.loop).toMatchObject({ count: 9 });
  });

  test('ends when the newest task has run long enough', () => {
    const stable = task({ loop: loop(1) });
    expect(summary(service({}, 1), [stable], [node()], NOW + 600_000).state.label).toBe('service.healthy');
  });

  test('a task that exits with code 0 makes its service down immediately, and is the culprit', () => {
    const done = task({ state: 'complete', status: { state: 'complete', atMs: NOW, message: 'finished' } });
    const found = summary(service({ updatedAtMs: NOW }, 1), [done]);
    expect(found.state.label).toBe('service.down');
    expect(found.culprit?.id).toBe('t1');
  });
});

test('a completed rollback counts the tasks that it did not replace as current', () => {
  const back = (state: 'rollback_started' | 'rollback_completed') =>
    service({
      specVersion: 30,
      previousSpecVersion: 20,
      updateStatus: { state, startedAtMs: NOW, message: '' },
    });
  const tasks = [task({ id: 'a', specVersion: 10 }), task({ id: 'b', slot: 2, specVersion: 20 })];
  expect(tasks.map((each) => isOnVersion(back('rollback_started'), each))).toEqual([true, false]);
  expect(tasks.map((each) => isOnVersion(back('rollback_completed'), each))).toEqual([true, true]);
});

test('a resumed update counts the tasks that it had already replaced as current', () => {
  const resumed = service({
    specVersion: 30,
    previousSpecVersion: 10,
    updateStatus: { state: 'updating', startedAtMs: NOW, message: '' },
  });
  const versions = [10, 20, 30].map((specVersion) => isOnVersion(resumed, task({ specVersion })));
  expect(versions).toEqual([false, true, true]);
});

describe('with a readiness check', () => {
  const checked = (...results: NonNullable<TaskFacts['status']['readiness']>[]) =>
    results.map((readiness, index) =>
      task({
        id: readiness,
        slot: index + 1,
        nodeId: `n${String(index + 1)}`,
        labels: { 'skep.readiness.command': 'ready' },
        status: { state: 'running', atMs: NOW, message: '', readiness },
      }),
    );

  test.each([
    [['ready', 'standby'], 'service.healthy', undefined],
    [['ready', 'failing'], 'service.degraded', 'failing'],
    [['failing', 'failing'], 'service.notReady', 'failing'],
    [['standby', 'standby'], 'service.notReady', undefined],
  ] as const)('tasks that are %j make %s', (results, label, culprit) => {
    const result = summary(service(), checked(...results));
    expect([result.state.label, result.culprit?.id]).toEqual([label, culprit]);
  });

  test('neither an update nor a ready task on a lost node hides an outage', () => {
    const updating = service({ updateStatus: { state: 'updating', startedAtMs: 0, message: '' } });
    const nodes = [node({ status: { state: 'down', addr: '10.0.0.1' } })];
    const { state } = summary(updating, checked('ready', 'standby'), nodes);
    expect(state).toMatchObject({ family: 'bad', label: 'service.notReady' });
  });
});
