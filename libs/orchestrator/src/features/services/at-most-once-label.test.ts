import { AT_MOST_ONCE_LABEL, type ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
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

test('the value false has no rules', () => {
  const changes = { labels: labels('false'), mode: { type: 'global' } } as const;
  expect(() => create(new TestStore(), changes)).not.toThrow();
});
