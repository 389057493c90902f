import { defined } from '@skep/kernel';
import type { Service } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { deferredDefaultsOf } from '../services/deferred-defaults.ts';
import { createService } from '../services/service.ts';
import { createNetwork } from './network.ts';

const DOMAIN = { 'skep.domain': 'app.example.com' };

test.each([
  [['inner'], DOMAIN, ['internalNetworks']],
  [['inner', 'outer'], DOMAIN, []],
  [['inner'], {}, []],
  [[], DOMAIN, []],
  [[], { 'skep.network.allow-to': 'none' }, ['dns']],
  [[], { 'skep.network.allow-to': '*:443' }, []],
])('a running service on %j with the labels %j waits for %j', (names, labels, expected) => {
  const store = new TestStore();
  const networks = names.map((name) => ({
    target: store.run((tx) => createNetwork(tx, { name, internal: name === 'inner' }, store)).id,
  }));
  const created = store.run((tx) => createService(tx, aSpec('web'), store));
  const spec = { ...created.spec, labels, task: { ...created.spec.task, networks } };
  const rows = deferredDefaultsOf(
    store.view,
    defined<Service>({ ...created, spec, hasSafeDefaults: undefined }),
  );
  expect(rows.filter((row) => row === 'internalNetworks' || row === 'dns')).toEqual(expected);
});
