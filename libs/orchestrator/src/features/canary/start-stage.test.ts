import type { ServiceSpec } from '@skep/model';
import { taskRoleOf } from '@skep/model/staged-update';
import { expect, test } from 'vitest';

import { addRunningTasks } from '../../testing/running-tasks.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, rollbackService, updateService, withImage } from '../services/service.ts';
import { applyStageDecision } from './staged-update.ts';

const DOMAIN = { 'skep.domain': 'web.example', 'skep.domain.port': '80' };
const CANARY = aSpec('web', {
  labels: { ...DOMAIN, 'skep.update.strategy': 'canary' },
  mode: { type: 'replicated', replicas: 2 },
});

function start(first: ServiceSpec = CANARY, taskCount = 2) {
  const store = new TestStore();
  store.addNode('n1');
  const { id } = store.run((tx) => createService(tx, first, store));
  const service = () => store.view.get('service', id)!;
  addRunningTasks(store, service(), taskCount);
  return {
    store,
    service,
    release: (image: string, spec = CANARY): void => {
      store.run((tx) => updateService(tx, { service: id, spec: withImage(spec, image) }));
      addRunningTasks(store, service(), 1);
    },
    switchOver: () =>
      store.run((tx) => applyStageDecision(tx, service(), { type: 'switch', keepMs: 60_000 })),
    rollBack: () => store.run((tx) => rollbackService(tx, { service: id })),
    /** By image. */
    roles: () =>
      Object.fromEntries(
        store.view
          .tasksByService(id)
          .map((task) => [task.spec.container.image, taskRoleOf(service(), task) ?? 'live']),
      ),
  };
}

test.each<[string, ServiceSpec, number, ServiceSpec, number | undefined]>([
  ['a canary starts with its first step', CANARY, 2, CANARY, 10],
  [
    'blue-green starts with the complete set',
    CANARY,
    2,
    { ...CANARY, labels: { ...DOMAIN, 'skep.update.strategy': 'blue-green' } },
    100,
  ],
  ['an update without a strategy is a rolling one', CANARY, 2, { ...CANARY, labels: DOMAIN }, undefined],
  ['so is one of a revision that has not served', CANARY, 0, CANARY, undefined],
  ['so is one of a revision without a domain', { ...CANARY, labels: {} }, 2, CANARY, undefined],
  [
    'so is one to no replicas',
    CANARY,
    2,
    { ...CANARY, mode: { type: 'replicated', replicas: 0 } },
    undefined,
  ],
])('%s', (_, first, taskCount, next, target) => {
  const { service, release } = start(first, taskCount);
  release('v2', next);
  expect(service().stagedUpdate?.target).toBe(target);
});

test('a sidecar that cannot run twice prevents a staged update', () => {
  const { store, service, release } = start();
  store.run((tx) => tx.patch('service', service().id, { hasExclusiveSidecar: true }));
  expect(() => release('v2')).toThrow('a sidecar of web cannot run twice');
});

test('a superseded revision is neither live nor on trial', () => {
  const { release, roles } = start();
  ['v2', 'v3'].forEach((image) => release(image));
  expect(roles()).toEqual({ sample: 'live', v2: 'spare', v3: 'trial' });
});

test('a rollback before the switch leaves the live set as it is', () => {
  const { release, rollBack, roles } = start();
  release('v2');
  rollBack();
  expect(roles()).toEqual({ sample: 'live', v2: 'spare' });
});

test.each([
  ['complete old set takes over at once', 2, 'spare'],
  ['incomplete old set joins the live one', 1, 'live'],
])('in a rollback after the switch, the %s', (_, taskCount, role) => {
  const { release, switchOver, rollBack, roles } = start(CANARY, taskCount);
  release('v2');
  switchOver();
  expect(roles()).toEqual({ sample: 'spare', v2: 'live' });
  rollBack();
  expect(roles()).toEqual({ sample: 'live', v2: role });
});
