import { expect, test } from 'vitest';

import { AT_MOST_ONCE_LABEL, levelOf, type ServiceSpec } from '@skep/model';

import { TestStore, aSpec } from '../testing/test-store.ts';
import { assertCanBecomeManager } from './new-manager.ts';
import { createService } from './service.ts';

const labels = (value: string) => ({ [AT_MOST_ONCE_LABEL]: value });
const create = (store: TestStore, changes: Partial<ServiceSpec> = {}) =>
  store.run((tx) => createService(tx, aSpec('db', { labels: labels('true'), ...changes }), store));

test.each<[string, Partial<ServiceSpec>]>([
  ['"yes" is not valid', { labels: labels('yes') }],
  ['no effect on a container', { task: { container: { image: 'db', labels: labels('true') } } }],
  ['no effect in global mode', { mode: { type: 'global' } }],
  ['no effect in global-job mode', { mode: { type: 'global-job' } }],
  ['the update order start-first', { update: { order: 'start-first' } }],
  ['the rollback order start-first', { rollback: { order: 'start-first' } }],
])('rejects the label: %s', (message, changes) => {
  expect(() => create(new TestStore(), changes)).toThrow(message);
});

test('only the value true needs current managers', () => {
  const store = new TestStore();
  store.addNode('m1', { role: 'manager' });
  expect(() => create(store)).toThrow('upgrade host-m1');
  create(store, { labels: labels('false'), mode: { type: 'global' } });
});

test('an older node cannot become a manager while a service has the label', () => {
  const store = new TestStore();
  const level = levelOf('lostTasks');
  assertCanBecomeManager(store.view, 'old', level - 1);
  create(store);
  assertCanBecomeManager(store.view, 'new', level);
  expect(() => assertCanBecomeManager(store.view, 'old', level - 1)).toThrow('at-most-once services');
});

test('an older node cannot become a manager while the writer of a network volume must wait for its node', () => {
  const store = new TestStore();
  const promote = () => assertCanBecomeManager(store.view, 'old', levelOf('lostTasks') - 1);
  const driver = { name: 'local', options: { type: 'nfs', o: 'addr=10.9.0.1', device: ':/data' } };
  const mounts = [{ type: 'volume', source: 'data', target: '/data', volume: { driver } } as const];
  create(store, { labels: {}, task: { container: { image: 'db', mounts } } });
  expect(promote).not.toThrow();
  store.run((tx) => tx.patch('cluster', tx.cluster()!.id, { failover: { networkVolumes: false } }));
  expect(promote).toThrow('network volumes without failover');
});
