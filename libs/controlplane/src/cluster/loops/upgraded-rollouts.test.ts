import { revisionOf, rollbackTarget, shownDesiredState } from '@skep/model';
import { resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import { aNode, aTask, migrate, oldStore } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { MiniCluster, aCluster, aSpec } from './testing/mini-cluster.ts';

const specOf = (image: string, changes = {}) =>
  aSpec('web', 2, { task: { container: { image } }, update: { order: 'start-first' }, ...changes });
const [V1, V2] = [specOf('v1'), specOf('v2')];
const RELEASED = {
  spec: V2,
  specVersion: 2,
  previousSpec: V1,
  previousSpecVersion: 1,
  lastGood: { spec: V1, specVersion: 1 },
};
const status = (state: string, changes = {}) => ({
  updateStatus: { state, startedAtMs: 1000, message: '', ...changes },
});

/** A task as 0.4.0 stored it. Its ID names its image and its slot. */
function task(id: string, changes: object = {}, state = 'running') {
  const [image = '', slot] = id.split('.');
  const fields = {
    slot: Number(slot),
    nodeId: 'n1',
    spec: specOf(image).task,
    specVersion: Number(image.slice(1)),
  };
  const started = state === 'running' ? { startedAtMs: 1000 } : {};
  return {
    ...aTask(id, 'web', fields),
    serviceName: 'web',
    status: { state, atMs: 1, message: '' },
    ...started,
    ...changes,
  };
}

function upgrade(service: object, tasks: object[], n2: object = {}) {
  const node = [aNode('n1'), { ...aNode('n2'), ...n2 }];
  const store = oldStore({ cluster: [aCluster()], node, service: [{ id: 'web', ...service }], task: tasks });
  migrate(store);
  const cluster = new MiniCluster(1, { store, nowMs: 10_000 });
  const web = () => cluster.view.get('service', 'web')!;
  const ids = () => cluster.tasks('web').map(({ id }) => id);
  const images = () => cluster.running('web').map(({ spec }) => spec.container.image);
  cluster.pass(60_000);
  return { cluster, web, ids, images };
}

test('a service at rest is good, and none of its tasks is written', () => {
  const { cluster, web, ids } = upgrade({ spec: V1, specVersion: 1 }, [task('v1.1'), task('v1.2')]);
  expect([ids(), revisionOf(web()).state]).toEqual([['v1.1', 'v1.2'], 'good']);
  expect(cluster.tasks('web').map(({ updatedAtMs }) => updatedAtMs)).toEqual([1000, 1000]);
});

test('an update keeps the new task that runs next to an old one, and continues', () => {
  const { web, ids, images } = upgrade({ ...RELEASED, ...status('updating') }, [
    task('v1.1'),
    task('v2.1'),
    task('v1.2'),
  ]);
  expect([ids()[0], images(), web().updateStatus?.state]).toEqual(['v2.1', ['v2', 'v2'], 'completed']);
  expect(rollbackTarget(web())?.spec).toEqual(V1);
});

test('an update that a user has paused stays paused, and can be resumed', () => {
  const paused = status('paused', { pausedBy: 'ada' });
  const { cluster, web, ids, images } = upgrade({ ...RELEASED, ...paused }, [task('v2.1'), task('v1.2')]);
  expect([ids(), revisionOf(web()).state]).toEqual([['v2.1', 'v1.2'], 'candidate']);
  cluster.run((tx) => resumeRollout(tx, { service: 'web', by: 'ada' }));
  cluster.pass(60_000);
  expect(images()).toEqual(['v2', 'v2']);
});

test('a failed update keeps its tasks, and restarts with the last good revision', () => {
  const failed = status('paused', { failure: { cause: 'task', message: '' } });
  const history = task('v2.1', { desiredState: 'shutdown' }, 'failed');
  const { cluster, web, ids, images } = upgrade({ ...RELEASED, ...failed }, [
    history,
    task('v1.1'),
    task('v1.2'),
  ]);
  expect([ids(), revisionOf(web()).state]).toEqual([['v1.1', 'v1.2'], 'failed']);
  cluster.run((tx) => tx.setTaskStatus('v1.1', { state: 'failed', atMs: tx.nowMs, message: '' }));
  cluster.pass(60_000);
  expect(images()).toEqual(['v1', 'v1']);
});

test('a rollback keeps the tasks of its revision, and cannot be undone to the failed one', () => {
  const restored = { spec: V1, specVersion: 3 };
  const service = {
    ...restored,
    lastGood: restored,
    previousSpec: V2,
    previousSpecVersion: 2,
    isPreviousUnserved: true,
  };
  const { web, ids, images } = upgrade({ ...service, ...status('rollback_started') }, [
    task('v2.1'),
    task('v1.2'),
  ]);
  expect([ids()[1], images(), web().updateStatus?.state]).toEqual([
    'v1.2',
    ['v1', 'v1'],
    'rollback_completed',
  ]);
  expect(rollbackTarget(web(), 'previous')).toBeUndefined();
});

test('a canary keeps both of its sets', () => {
  const versions = { specVersion: 2, firstVersion: 2, liveVersion: 0 };
  const stagedUpdate = {
    strategy: 'canary',
    ...versions,
    weight: 10,
    target: 10,
    waitsFor: 'duration',
    sinceMs: 1000,
  };
  const tasks = [task('v1.1'), task('v2.1'), task('v1.2')];
  const { ids } = upgrade({ ...RELEASED, ...status('updating'), stagedUpdate }, tasks);
  expect(ids()).toEqual(['v1.1', 'v2.1', 'v1.2']);
});

test.each([
  ['a drain', { generation: 1 }, { spec: { role: 'worker', availability: 'drain' } }],
  ['a move', { generation: 1, replaces: 'v1.1' }, {}],
])('%s ends with the replacement that it has started', (_name, mark, n2) => {
  const tasks = [task('v1.1', { nodeId: 'n2' }), task('v1.1.next', mark, 'assigned'), task('v1.2')];
  expect(upgrade({ spec: V1, specVersion: 1 }, tasks, n2).ids()).toEqual(['v1.1.next', 'v1.2']);
});

test('a lost task still shows as shut down, and is adopted when its node returns', () => {
  const lost = task('v1.1', { nodeId: 'n2', desiredState: 'shutdown', lostAtMs: 1000 });
  const down = { status: { state: 'down', addr: '10.1.0.2', sinceMs: 1000 } };
  const { cluster, ids } = upgrade(
    { spec: V1, specVersion: 1 },
    [lost, task('v1.1.next'), task('v1.2')],
    down,
  );
  expect(shownDesiredState(cluster.view.get('task', 'v1.1')!)).toBe('shutdown');
  cluster.reviveNode('n2');
  cluster.pass(10_000);
  expect(ids()).toEqual(['v1.1', 'v1.2']);
});
