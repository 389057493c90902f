import type { ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService, rollbackService, scaleService, updateService } from './service.ts';

const container = { image: 'app:1' };
const driverOpts = { 'com.docker.network.endpoint.ifname': 'not valid' };

test.each<[string, Partial<ServiceSpec>]>([
  ['compress', { task: { container, logDriver: { name: 'json-file', options: { compress: 'yes' } } } }],
  ['node.ip', { task: { container, placement: { constraints: ['node.ip!=none'] } } }],
  ['ifname', { task: { container, networks: [{ target: 'bridge', driverOpts }] } }],
  ['skep.domain', { labels: { 'skep.domain': 'bad!name' } }],
  ['skep.rebalance', { labels: { 'skep.rebalance': 'no' } }],
])('a stored spec with an invalid %s can be scaled and restored, but not submitted', (name, changes) => {
  const store = new TestStore();
  const spec = aSpec('web', changes);
  const { id } = store.run((tx) => createService(tx, aSpec('web'), store));
  expect(store.errorOf((tx) => updateService(tx, { service: id, spec }))).toContain(name);
  store.run((tx) => updateService(tx, { service: id, spec, origin: 'rollback' }));
  store.run((tx) => scaleService(tx, { service: id, replicas: 5 }));
  store.run((tx) => updateService(tx, { service: id, spec: aSpec('web') }));
  expect(store.run((tx) => rollbackService(tx, { service: id })).spec).toMatchObject(changes);
});
