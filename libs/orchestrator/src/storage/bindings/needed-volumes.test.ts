import { expect, test } from 'vitest';

import { removeService, updateService } from '../../features/services/service.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { boundVolumes, neededVolumeNames, volumeNeeds } from './needed-volumes.ts';

const idle = (name: string, source: string) =>
  withMounts(name, [mount(source)], { mode: { type: 'replicated', replicas: 0 } });

test('both prunes keep the volumes of services without tasks, and those of a rollback', () => {
  const cluster = new VolumeCluster();
  const kept = ['before', 'after', 'slot-1', 'web-data'];
  const names = [...kept, 'slot', 'unused'];
  cluster.report('a', Object.fromEntries(names.map((name) => [name, {}])));
  cluster.deploy(
    idle('db', 'before'),
    idle('kv', 'slot-{{.Task.Slot}}'),
    idle('web', '{{.Service.Name}}-data'),
  );
  cluster.change((tx) => updateService(tx, { service: 'db', spec: idle('db', 'after') }));
  const need = volumeNeeds(cluster.view);
  expect(names.filter((name) => need('a', name) !== undefined)).toEqual(kept);
  expect(new Set(neededVolumeNames(cluster.view, 'a'))).toEqual(new Set(kept));
});

test('an anonymous volume is needed only if a service mounts it by name', () => {
  const cluster = new VolumeCluster();
  const mounted = 'a'.repeat(64);
  cluster.deploy(idle('db', mounted), idle('kv', '{{.Task.Name}}'));
  expect(volumeNeeds(cluster.view)('a', 'b'.repeat(64))).toBeUndefined();
  expect(neededVolumeNames(cluster.view, 'a')).toEqual([mounted]);
});

test('a removed service needs no empty volume while its tasks stop', () => {
  const cluster = new VolumeCluster();
  cluster.deploy(withMounts('db', [mount('data')]));
  cluster.run((tx) => removeService(tx, 'db'));
  cluster.report(cluster.view.list('task')[0]?.nodeId ?? '', { data: { hasData: false } });
  expect(cluster.view.list('service')).toMatchObject([{ pendingDelete: true }]);
  expect(neededVolumeNames(cluster.view, cluster.view.list('task')[0]?.nodeId ?? '')).toEqual([]);
});

test('an empty volume stays bound on its node until the service is removed', () => {
  const cluster = new VolumeCluster();
  cluster.deploy(withMounts('db', [mount('data')]));
  const nodeId = cluster.view.list('task')[0]?.nodeId ?? '';
  cluster.change((tx) => updateService(tx, { service: 'db', spec: idle('db', 'data') }));
  expect(boundVolumes(cluster.view, nodeId)).toEqual([{ name: 'data', services: ['db'] }]);
  expect(boundVolumes(cluster.view, 'other')).toEqual([]);
  cluster.run((tx) => removeService(tx, 'db'));
  cluster.report(nodeId, { data: { hasData: false } });
  expect(boundVolumes(cluster.view, nodeId)).toEqual([]);
});
