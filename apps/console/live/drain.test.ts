import { expect, test } from 'vitest';

import type { VolumePlacementView } from '@skep/contract';

import { drainImpact } from './drain.ts';
import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

const node = (id: string, availability = 'active', state = 'ready') =>
  ({ id, spec: { availability }, status: { state } }) as unknown as NodeRow;
const service = (name: string, spec: object) =>
  ({ id: name, spec: { name, task: { container: {} }, ...spec } }) as unknown as ServiceRow;
const task = (serviceId: string, nodeId: string, state = 'running', desiredState = 'running') =>
  ({ serviceId, nodeId, slot: 1, desiredState, status: { state } }) as unknown as TaskRow;

const copy = (name: string, nodeId: string, user: string) =>
  ({ name, nodeId, users: [{ service: user, slot: 1 }] }) as VolumePlacementView;

const forecast = (isFailoverEnabled: boolean) =>
  drainImpact(node('n1'), {
    isFailoverEnabled,
    placements: [copy('data', 'n1', 'db'), copy('uploads', 'n2', 'web')],
    nodes: [node('n1'), node('n2'), node('n3', 'drain'), node('n4', 'active', 'down')],
    services: [
      service('web', { mode: { type: 'replicated', replicas: 3 } }),
      service('agent', { mode: { type: 'global' } }),
      service('db', {
        mode: { type: 'replicated', replicas: 1 },
        task: {
          container: { mounts: [{ type: 'volume', source: 'data', target: '/data' }] },
          placement: { constraints: ['node.labels.disk==ssd'] },
        },
      }),
      service('elsewhere', { mode: { type: 'replicated', replicas: 1 } }),
    ],
    tasks: [
      task('web', 'n1'),
      task('web', 'n2'),
      task('web', 'n2'),
      task('web', 'n1', 'failed'),
      task('web', 'n1', 'running', 'shutdown'),
      task('agent', 'n1'),
      task('db', 'n1'),
      task('elsewhere', 'n2'),
    ],
  });

test('tasks move, tasks of global services stop, and tasks with data on the node wait', () => {
  expect(forecast(false)).toEqual({
    moving: 1,
    stopping: 2,
    targets: 1,
    services: [
      { name: 'db', outcomes: ['waits'], constraints: ['node.labels.disk==ssd'], volumes: ['data'] },
      { name: 'agent', outcomes: ['stops'], constraints: [], volumes: [] },
      { name: 'web', outcomes: ['moves'], constraints: [], volumes: [] },
    ],
  });
});

test('with volume failover, tasks with data on the node move too', () => {
  expect(forecast(true)).toMatchObject({ moving: 2, stopping: 1 });
});
