import { expect, test } from 'vitest';

import type { ManagerReport } from '@skep/model';
import { Store } from '@skep/store';

import type { ClusterState } from '../check.ts';
import { checkManagers } from './managers.ts';

/** Checks a cluster whose last `lost` managers are unreachable. `report` changes the report of the first. */
function findingsOf(
  count: number,
  lost: number,
  report: Partial<ManagerReport>,
  services: ClusterState['services'] = [],
): string[] {
  const { value } = new Store().plan(
    (tx) => {
      const nodes = Array.from({ length: count }, (_, index) =>
        tx.create('node', {
          id: `m${String(index)}`,
          spec: { role: 'manager', availability: 'active' },
          status: { state: 'ready', addr: '192.168.0.1' },
          manager: {
            raftId: index + 1,
            addr: '192.168.0.1:2377',
            isLeader: index === 0,
            reachability: index < count - lost ? 'reachable' : 'unreachable',
          },
        }),
      );
      const managers = nodes.slice(0, count - lost).map(({ id }, index): ManagerReport => ({
        nodeId: id,
        disk: 'ok',
        isLeftBehind: false,
        database: { state: 'ok' },
        controllers: [],
        ...(index === 0 && report),
      }));
      const state: Partial<ClusterState> = { tx, nodes, managers, services, isLeader: true };
      return checkManagers(state as ClusterState);
    },
    { nowMs: 1 },
  );
  return value.findings.map(({ severity, reason, subject }) => `${severity} ${reason.code} ${subject.id}`);
}

test.each<[number, number, Partial<ManagerReport>, string[]]>([
  [1, 0, {}, []],
  [3, 0, {}, []],
  [7, 0, {}, []],
  [2, 0, {}, ['warning manager.two cluster']],
  [4, 0, {}, ['warning manager.even cluster']],
  [9, 0, {}, ['warning manager.many cluster']],
  [3, 1, {}, ['error manager.lost m2']],
  [5, 1, {}, ['warning manager.lost m4']],
  [3, 0, { disk: 'slow' }, ['warning manager.diskSlow m0']],
  [2, 0, { disk: 'full' }, ['warning manager.two cluster', 'error manager.diskFull m0']],
  [3, 0, { isLeftBehind: true, disk: 'slow' }, ['error manager.leftBehind m0']],
])('checks %i managers, %i unreachable, with the report %j', (count, lost, report, findings) => {
  expect(findingsOf(count, lost, report)).toEqual(findings);
});

test('automatic failover needs three managers', () => {
  const spec = { name: 'db', labels: { 'skep.failover': 'automatic' } };
  const services = [{ service: { id: 'db', spec } }] as unknown as ClusterState['services'];
  expect(findingsOf(1, 0, {}, services)).toEqual(['warning manager.tooFewForLeases cluster']);
  expect(findingsOf(3, 0, {}, services)).toEqual([]);
});
