import { expect, test } from 'vitest';

import type { Plan, PlanAction } from '@skep/contract';

import { driftOf } from './drift.ts';

const changes = [{ path: 'mode.replicas', before: 6, after: 4 }];

function plan(actions: readonly Partial<PlanAction>[], blockers: Plan['blockers'] = []): Plan {
  return { actions: actions.map((part) => ({ changes: [], ...part })), blockers } as unknown as Plan;
}

const CASES: readonly (readonly [string, Partial<PlanAction>, unknown])[] = [
  ['in sync with the Compose file', { op: 'keep' }, undefined],
  ['changed since', { op: 'update', changes }, { kind: 'fields', changes }],
  ['updated without field changes', { op: 'update' }, undefined],
  ['missing from the Compose file', { op: 'remove' }, { kind: 'unnamed' }],
];

test.each(CASES)('reports the drift of a service that is %s', (_what, action, drift) => {
  const other: Partial<PlanAction> = { kind: 'service', name: 'shop_web', op: 'update', changes };
  const target: Partial<PlanAction> = { kind: 'service', name: 'shop_api', ...action };
  expect(driftOf(plan([other, target]), 'shop_api')).toEqual(drift);
});

test('ignores a network with the same name', () => {
  expect(driftOf(plan([{ kind: 'network', name: 'shop_api', op: 'remove' }]), 'shop_api')).toBeUndefined();
});

test('reports no drift if the plan has blockers', () => {
  const blocker = { path: 'services.api.image', code: 'missing', message: 'there is no image' };
  const changed: Partial<PlanAction> = { kind: 'service', name: 'shop_api', op: 'update', changes };
  expect(driftOf(plan([changed], [blocker]), 'shop_api')).toBeUndefined();
});
