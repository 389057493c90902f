import { isTerminalState, type Mount, type ServiceSpec, type Task, type TaskState } from '@skep/model';
import { updateOrderOf } from '@skep/model/update-order';
import { beforeEach, describe, expect, test } from 'vitest';

import { deferredDefaultsOf } from '../../features/services/deferred-defaults.ts';
import { removeService, updateService } from '../../features/services/service.ts';
import { moveVolume } from '../../features/volumes/volume-transfer.ts';
import { forgetVolume } from '../../features/volumes/volume.ts';
import { aSpec } from '../../testing/test-store.ts';
import { VolumeCluster, withMounts } from '../../testing/volume-cluster.ts';
import { boundVolumes } from '../bindings/needed-volumes.ts';
import { volumeWarnings } from '../warnings/warnings.ts';
import { recordFoundData } from './found-data.ts';

const VOLUME = 'db.1.anonymous.data';
const BIND: Mount = { type: 'bind', source: '/srv/pg', target: '/pg' };
let cluster: VolumeCluster;

beforeEach(() => {
  cluster = new VolumeCluster();
});

const taskOf = (slot = 1, service = 'db'): Task =>
  cluster.tasksBySlot(service).get(String(slot)) ?? expect.unreachable('no task');
const serviceOf = () => cluster.view.byName('service', 'db') ?? expect.unreachable('no service');

/** Reports a status as the dispatcher does, and the copy as the inventory does. */
function write({ id, nodeId = '' }: Task, name: string, state: TaskState = 'running'): string {
  cluster.run((tx) => {
    const before = tx.get('task', id) ?? expect.unreachable('no task');
    tx.setTaskStatus(id, { state, atMs: tx.nowMs, message: '', localData: [name] });
    recordFoundData(tx, before);
  });
  cluster.report(nodeId, { [name]: {} });
  return nodeId;
}

const changed = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  task: { ...spec.task, container: { ...spec.task.container, env: ['A=1'] } },
});

describe.each([
  ['the VOLUME of an image', aSpec('db'), VOLUME],
  ['a mount without a source', withMounts('db', [{ type: 'volume', target: '/data/' }]), VOLUME],
  ['a host path', withMounts('db', [BIND]), '/srv/pg'],
])('%s', (_title, spec, name) => {
  test('pins nothing until its node reports data', () => {
    cluster.deploy(spec);
    cluster.setNode(taskOf().nodeId ?? '', 'drain');
    expect(cluster.nodesOf('db')).toHaveLength(1);
  });

  test('keeps its slot on the node through a drain, a removal and a new deploy', () => {
    cluster.deploy(spec);
    const node = write(taskOf(), name);
    expect(boundVolumes(cluster.view, node)).toEqual([{ name, services: ['db'] }]);
    cluster.setNode(node, 'drain');
    expect(cluster.reasonOf('db')).toMatchObject({
      code: 'sched.volumeNodeDrained',
      params: { volume: name },
    });
    cluster.change((tx) => removeService(tx, 'db'));
    cluster.deploy(spec);
    expect(cluster.nodesOf('db')).toEqual([]);
    cluster.setNode(node, 'ready');
    expect(cluster.nodesOf('db')).toEqual([node]);
  });

  test('makes updates stop-first', () => {
    cluster.deploy({ ...spec, update: { order: 'start-first' } });
    expect(updateOrderOf(serviceOf(), 'update')).toBe('start-first');
    write(taskOf(), name);
    expect(updateOrderOf(serviceOf(), 'update')).toBe('stop-first');
  });

  test.each(['active', 'pause'] as const)(
    'has data that the old task wrote at its shutdown (%s)',
    (state) => {
      cluster.deploy(spec);
      const old = taskOf();
      const setAvailability = (availability: 'active' | 'pause'): unknown =>
        cluster.run((tx) => tx.patch('node', old.nodeId ?? '', { spec: { role: 'worker', availability } }));
      setAvailability(state);
      cluster.run((tx) => updateService(tx, { service: 'db', spec: changed(spec) }));
      cluster.settle(1);
      setAvailability('active');
      const successor = cluster.view.list('task').find(({ id }) => id !== old.id);
      expect(successor?.nodeId === old.nodeId).toBe(state === 'active');
      write(old, name, 'shutdown');
      cluster.settle(50);
      expect(cluster.nodesOf('db')).toEqual([old.nodeId]);
      // Only a host path on the same node reaches a container that exists already.
      expect(taskOf().id === successor?.id).toBe(state === 'active' && name !== VOLUME);
      expect(serviceOf().updateStatus?.state).toBe('completed');
    },
  );

  test('is not bound in a disposable service', () => {
    cluster.deploy({ ...spec, labels: { 'skep.disposable': 'true' } });
    cluster.setNode(write(taskOf(), name), 'drain');
    expect(cluster.nodesOf('db')).toHaveLength(1);
  });

  test('is released with the record of its copy', () => {
    cluster.deploy(spec);
    const node = write(taskOf(), name);
    cluster.setNode(node, 'down');
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeNodeDown');
    expect(cluster.errorOf((tx) => forgetVolume(tx, { volume: name, node }))).toContain('--force');
    cluster.change((tx) => forgetVolume(tx, { volume: name, node, force: true }));
    expect(cluster.reasonOf('db')).toBeUndefined();
    expect(serviceOf().foundData).toBeUndefined();
  });
});

test('a slot that has not written stays free', () => {
  cluster.deploy(aSpec('db', { mode: { type: 'replicated', replicas: 2 } }));
  write(taskOf(1), VOLUME);
  cluster.setNode(taskOf(2).nodeId ?? '', 'drain');
  expect(cluster.nodesOf('db')).toHaveLength(2);
  expect(cluster.view.list('volume').map(({ name }) => name)).toEqual([VOLUME]);
});

test('a task cannot bind the volume of another slot or a path that it does not mount', () => {
  cluster.deploy(withMounts('db', [BIND]));
  for (const name of ['db.2.anonymous.data', 'web.1.anonymous.data', '/srv/other']) {
    expect(boundVolumes(cluster.view, write(taskOf(), name))).toEqual([]);
  }
});

test('an anonymous volume moves with its slot', () => {
  cluster.deploy(aSpec('db'));
  const to = write(taskOf(), VOLUME) === 'c' ? 'b' : 'c';
  cluster.drive(cluster.run((tx) => moveVolume(tx, { volume: VOLUME, to }, cluster)));
  expect(cluster.nodesOf('db')).toEqual([to]);
});

test('a named volume in place of an anonymous one warns about the data that stays behind', () => {
  cluster.deploy(aSpec('db'));
  write(taskOf(), VOLUME);
  const warningsOf = (spec: ServiceSpec): string[] => {
    const before = serviceOf();
    return cluster
      .run((tx) => volumeWarnings(tx, before, updateService(tx, { service: 'db', spec })))
      .map(({ message }) => message);
  };
  expect(warningsOf(changed(aSpec('db')))).toEqual([]);
  expect(warningsOf(withMounts('db', [{ type: 'volume', source: 'pg', target: '/data' }]))).toEqual([
    expect.stringContaining(`volume ${VOLUME} is replaced by pg at /data`),
  ]);
});

test('services with the same host path keep their own nodes', () => {
  cluster.deploy(withMounts('db', [BIND], {}, ['node.id == a']));
  write(taskOf(), '/srv/pg');
  cluster.deploy(withMounts('other', [BIND], {}, ['node.id == b']));
  write(taskOf(1, 'other'), '/srv/pg');
  cluster.settle();
  expect([...cluster.nodesOf('db'), ...cluster.nodesOf('other')]).toEqual(['a', 'b']);
  expect(boundVolumes(cluster.view, 'b')).toEqual([{ name: '/srv/pg', services: ['other'] }]);
});

test('in an upgraded service, an anonymous volume binds at once and a host path at the next deploy', () => {
  const spec = withMounts('db', [BIND]);
  cluster.deploy(spec);
  cluster.run((tx) => tx.patch('service', serviceOf().id, { hasSafeDefaults: undefined }));
  const task = taskOf();
  write(task, VOLUME);
  const node = write(task, '/srv/pg');
  cluster.settle();
  expect(serviceOf().foundData).toEqual({ volumes: ['/data'], paths: [] });
  expect(deferredDefaultsOf(cluster.view, serviceOf())).toContain('localData');
  expect(isTerminalState(cluster.view.get('task', task.id)?.status.state ?? 'failed')).toBe(false);
  cluster.change((tx) => updateService(tx, { service: 'db', spec: changed(spec), origin: 'edit' }));
  expect(serviceOf().foundData?.paths).toEqual(['/srv/pg']);
  expect(cluster.nodesOf('db')).toEqual([node]);
});

describe('an anonymous volume of a plugin', () => {
  const volume = { driver: { name: 'rclone' } };
  const mount: Mount = { type: 'volume', target: '/data', volume };
  const spec = withMounts('db', [mount]);

  test('is rejected, because no later task would get its data', () => {
    expect(() => cluster.deploy(spec)).toThrow(/\/data .* source=/);
  });

  test.each<[string, ServiceSpec]>([
    ['with a name', withMounts('db', [{ ...mount, source: 'data' }])],
    ['if read-only', withMounts('db', [{ ...mount, readOnly: true }])],
    [
      'if disposable',
      withMounts('db', [{ ...mount, volume: { ...volume, labels: { 'skep.disposable': '' } } }]),
    ],
    ['in a disposable service', { ...spec, labels: { 'skep.disposable': 'true' } }],
    ['in a job', { ...spec, mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } }],
  ])('is accepted %s', (_title, accepted) => {
    expect(() => cluster.deploy(accepted)).not.toThrow();
  });

  test('stays in an older service until its next deploy', () => {
    cluster.deploy(aSpec('db'));
    cluster.change((tx) => tx.patch('service', serviceOf().id, { spec, hasSafeDefaults: undefined }));
    expect(deferredDefaultsOf(cluster.view, serviceOf())).toContain('pluginVolume');
    const update = (next: ServiceSpec) =>
      cluster.change((tx) => updateService(tx, { service: 'db', spec: next, origin: 'edit' }));
    update({ ...spec, mode: { type: 'replicated', replicas: 2 } });
    expect(() => update(changed(spec))).toThrow('anonymous volume');
  });
});
