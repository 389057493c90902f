import type { VolumePlacementView } from '@skep/contract';
import { AT_MOST_ONCE_LABEL, type Node, type Task } from '@skep/model';
import { expect, test } from 'vitest';

import { dockerNode, mounting, plan, service, skepNode, task } from '../testing/plan-fixtures.ts';
import { checkSkepWriters } from './writers.ts';

const BOUND = { nodeId: 's1', users: [{ service: 'a_db' }] } as VolumePlacementView;

function isBlocked({
  container = mounting('data') as object,
  labels = {},
  state = 'running',
  status = { state: 'down' } as object,
  placements = [] as VolumePlacementView[],
}): boolean {
  const { spec } = plan({ services: [service('a_db', container)] }).first.services[0]!;
  const tasks = [{ serviceName: 'a_db', nodeId: 's1', spec: spec.task, status: { state } } as Task];
  const nodes = [{ ...skepNode(1), status } as Node];
  return checkSkepWriters([{ ...spec, labels }], tasks, { nodes, placements }).length > 0;
}

test.each([
  ['a volume on a node that is down', {}, true],
  ['a disconnected node', { status: { state: 'disconnected' } }, true],
  ['a host path', { container: mounting('/srv', 'bind') }, true],
  ['an orphaned task', { state: 'orphaned' }, true],
  ['a binding without a task', { state: 'shutdown', placements: [BOUND] }, true],
  ['an at-most-once task', { container: {}, labels: { [AT_MOST_ONCE_LABEL]: 'true' } }, true],
  ['a ready node', { status: { state: 'ready' } }, false],
  ['a confirmed power-off', { status: { state: 'down', isPoweredOff: true }, placements: [BOUND] }, false],
  ['a stopped task', { state: 'shutdown' }, false],
  ['a stateless task', { container: mounting('/var/run/docker.sock', 'bind') }, false],
])('decides whether %s blocks an undo', (_title, input, expected) => {
  expect(isBlocked(input)).toBe(expected);
});

test('a writer on a Docker node that is down blocks the move, unless Docker has replaced it', () => {
  const lost = { ...task('a_db', 'd2'), ID: 'lost', DesiredState: 'shutdown' };
  const source = {
    nodes: [dockerNode(1), { ...dockerNode(2), isDown: true }],
    services: [service('a_db', mounting('/mnt/nfs', 'bind'))],
  };
  expect(plan({ ...source, tasks: [lost] }).blockers).toContain('docker node rm old2');
  expect(plan({ ...source, tasks: [lost, task('a_db')] }).blockers).not.toContain('may still write');
});
