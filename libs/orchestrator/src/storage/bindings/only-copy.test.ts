import type { ObservedVolume } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { removeService } from '../../features/services/service.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { boundVolumes, neededVolumeNames, removalRisk } from './needed-volumes.ts';

const ONLY = 'is the only copy of its data';
let cluster: VolumeCluster;

beforeEach(() => {
  cluster = new VolumeCluster();
});

const dataOf = (dataId: string, generation = 1): Partial<ObservedVolume> => ({
  lineage: { dataId, clock: { w: generation }, epoch: 0 },
});

function riskOn(nodeId: string): string | undefined {
  const index = new VolumeIndex(cluster.view);
  return removalRisk(index, index.copyOn(nodeId, 'data') ?? expect.unreachable('no copy'));
}

test('the data of a removed service stays protected from a plain removal and from a prune', () => {
  cluster.deploy(withMounts('db', [mount('data')], {}, ['node.id == a']));
  cluster.report('a', { data: dataOf('x'), standalone: dataOf('y') });
  expect(riskOn('a')).toBe('is in use by service db');
  cluster.change((tx) => removeService(tx, 'db'));
  expect(riskOn('a')).toBe(ONLY);
  expect(boundVolumes(cluster.view, 'a')).toEqual([{ name: 'data', services: [] }]);
  expect(neededVolumeNames(cluster.view, 'a')).toEqual(['data']);
});

test('only a reachable copy with the newest state of the same data makes another one dispensable', () => {
  cluster.report('a', { data: dataOf('x') });
  cluster.report('b', { data: dataOf('other') });
  expect(riskOn('a')).toBe(ONLY);
  cluster.report('c', { data: dataOf('x', 2) });
  expect([riskOn('a'), riskOn('c')]).toEqual([undefined, ONLY]);
  cluster.setNode('c', 'down');
  expect(riskOn('a')).toBe(ONLY);
});

test.each<Partial<ObservedVolume>>([{ hasData: false }, { storage: 'network' }, { storage: 'disposable' }])(
  'a copy with %j needs no force',
  (observed) => {
    cluster.report('a', { data: observed });
    expect(riskOn('a')).toBeUndefined();
  },
);
