import { expect, test } from 'vitest';

import type { Service } from '@skep/model';

import { withoutDefaultOrder } from './default-order.ts';
import { withServiceDefaults } from './service-defaults.ts';
import { serviceSpecFromDocker, serviceToDocker } from './service.ts';

test('Docker clients read the default order, and only another one becomes a choice', () => {
  const spec = serviceSpecFromDocker({
    Labels: { 'skep.domain': 'a.test' },
    TaskTemplate: { ContainerSpec: { Image: 'a' } },
    UpdateConfig: { Parallelism: 2, Order: '' },
  });
  const stored: Service = {
    id: 'a',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 1,
    spec,
    prefersStartFirst: true,
  };
  const { Spec } = serviceToDocker({ ...stored, spec: withServiceDefaults(spec) });
  expect([Spec.UpdateConfig?.Order, Spec.RollbackConfig?.Order]).toEqual(['start-first', 'start-first']);
  const orderAfter = (sent: typeof Spec) =>
    withoutDefaultOrder(serviceSpecFromDocker(sent), stored).update?.order;
  expect(orderAfter(Spec)).toBeUndefined();
  expect(orderAfter({ ...Spec, UpdateConfig: { Order: 'stop-first' } })).toBe('stop-first');
});
