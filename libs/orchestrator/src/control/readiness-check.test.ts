import { expect, test } from 'vitest';

import { levelOf, type Service, type ServiceSpec } from '@skep/model';

import { demandOf } from '../scheduler/demand.ts';
import { TestStore, aSpec } from '../testing/test-store.ts';
import { assertReadinessCheck } from './readiness-check.ts';
import { resolveServiceSpec } from './service-spec.ts';

const CHECK = { 'skep.readiness.command': 'ready' };
const specOf = (labels: Record<string, string>, rest: Partial<ServiceSpec> = {}): ServiceSpec =>
  aSpec('db', { labels, ...rest });

test.each([
  ['has no command', specOf({ 'skep.readiness.interval': '1s' })],
  ['has no command', specOf({ 'skep.readiness.command': '' })],
  ['a duration from 500ms to 1h', specOf({ ...CHECK, 'skep.readiness.interval': '1ms' })],
  ['a job cannot', specOf(CHECK, { mode: { type: 'global-job' } })],
  [
    'cannot be autoscaled',
    specOf({
      ...CHECK,
      'skep.readiness.standby-exit-code': '3',
      'skep.autoscale.max': '3',
      'skep.autoscale.cpu': '1',
    }),
  ],
])('rejects a readiness check: %s', (message, spec) => {
  expect(() => resolveServiceSpec(new TestStore().view, spec)).toThrow(message);
});

test('a new readiness check needs current managers', () => {
  const store = new TestStore();
  const { id, spec } = store.addNode('old');
  const manager = {
    raftId: 1,
    addr: '10.0.0.1:2377',
    isLeader: false,
    reachability: 'reachable',
    level: 7,
  } as const;
  store.run((tx) => tx.patch('node', id, { spec: { ...spec, role: 'manager' }, manager }));
  expect(() => assertReadinessCheck(specOf(CHECK), store.view, undefined)).toThrow('readiness checks');
  expect(() => assertReadinessCheck(specOf(CHECK), store.view, specOf(CHECK))).not.toThrow();
});

test('a task with a readiness check needs an agent that runs it', () => {
  const spec = specOf(CHECK);
  const { sessionLevel } = demandOf(new TestStore().view, { id: 's', spec } as Service, { spec: spec.task });
  expect(sessionLevel).toBe(levelOf('readinessChecks'));
});
