import { expect, test, vi } from 'vitest';

import type { Task, TaskState } from '@skep/model';

import { Sidecars } from './sidecars.ts';

const statusOf = (state: TaskState) => ({ state, atMs: 0, message: '' });

function member(id: string, fields: Partial<Task>) {
  const task = { id, serviceId: id, serviceName: id, spec: { container: { image: 'a' } }, ...fields } as Task;
  return {
    task,
    status: statusOf('ready'),
    health: undefined as string | undefined,
    isStopping: false,
    reconcile: vi.fn<() => void>(),
  };
}

function setUp(condition = 'started') {
  const vpn = member('vpn', { awaitedSidecars: ['app'] });
  const spec = { container: { image: 'a' }, networks: [{ target: 'service:vpn' }] };
  const app = member('app', { spec, targetTaskId: 'vpn', labels: { 'skep.after': `vpn:${condition}` } });
  return { vpn, app, sidecars: new Sidecars(new Map(Object.entries({ vpn, app }))) };
}

test.each([
  ['started', undefined, 1],
  ['started', 'starting', 0],
  ['healthy', 'starting', 1],
  ['healthy', 'unhealthy', 1],
  ['healthy', 'healthy', 0],
  ['healthy', 'none', 0],
])('a sidecar that needs a %s target with the health %s waits %i times', (condition, health, waits) => {
  const { vpn, app, sidecars } = setUp(condition);
  vpn.health = health;
  expect(sidecars.waitOf(app.task, app.status) !== undefined).toBe(waits > 0);
  sidecars.changed();
  expect(app.reconcile).toHaveBeenCalledTimes(waits);
});

test.each([
  ['preparing', 'preparing', true],
  ['preparing', 'rejected', true],
  ['preparing', 'ready', false],
  ['starting', 'starting', true],
  ['starting', 'failed', true],
  ['starting', 'running', false],
  ['starting', 'complete', false],
  ['running', 'failed', false],
] as const)('a target that is %s waits for a sidecar that is %s: %s', (state, sidecarState, waits) => {
  const { vpn, app, sidecars } = setUp();
  app.status = statusOf(sidecarState);
  expect(sidecars.waitOf(vpn.task, statusOf(state)) !== undefined).toBe(waits);
});
