import type { ServiceSpec } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService } from '../services/service.ts';

const labels = { 'skep.network.allow-from': 'none' };
let store: TestStore;

beforeEach(() => {
  store = new TestStore();
});

const create = (name: string, more: Partial<ServiceSpec> = {}) =>
  store.run((tx) => createService(tx, aSpec(name, more), store));

test('a policy is rejected on the host network', () => {
  const task = { container: { image: 'app' }, networks: [{ target: 'host' }] };
  expect(() => create('agent', { labels, task })).toThrow('no effect on the host network');
});
