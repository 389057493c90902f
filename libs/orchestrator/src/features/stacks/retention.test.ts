import { STACK_LABEL } from '@skep/model';
import { expect, test } from 'vitest';

import { afterVerdict } from '../../core/revisions/revisions.ts';
import { volumeNeeds } from '../../storage/bindings/needed-volumes.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { removeNetwork } from '../networks/network.ts';
import { removePayload } from '../payloads/payload.ts';
import { deployStack, removeStack } from './stack.ts';

const labels = { [STACK_LABEL]: 'shop' };
const file = { name: 'f', uid: '0', gid: '0', mode: 0o444 };

/** Deploys a release whose network, secret, config and volume are all named `name`. */
function release(store: TestStore, name: string): void {
  const payloads = [{ spec: { name, labels, templating: 'golang' as const }, data: Uint8Array.of(1) }];
  const container = {
    image: name,
    secrets: [{ secretId: '', secretName: name, file }],
    configs: [{ configId: '', configName: name, file }],
    mounts: [{ type: 'volume' as const, source: name, target: '/data' }],
  };
  const services = [aSpec('web', { labels, task: { container, networks: [{ target: name }] } })];
  const objects = { networks: [{ name, labels }], secrets: payloads, configs: payloads, services };
  store.run((tx) => deployStack(tx, { name: 'shop', ...objects, prune: true, deployedBy: 'ann' }, store));
}

function afterReleases(): TestStore {
  const store = new TestStore();
  release(store, 'v1');
  const { id, spec, specVersion } = store.view.byName('service', 'web')!;
  store.run((tx) => tx.patch('service', id, { lastGood: { spec, specVersion } }));
  ['v2', 'v3', 'v4'].forEach((name) => release(store, name));
  return store;
}

test('later deploys prune nothing that the last good revision needs', () => {
  const store = afterReleases();
  for (const kind of ['network', 'secret', 'config'] as const) {
    expect(store.view.byName(kind, 'v1'), kind).toBeDefined();
    expect(store.view.byName(kind, 'v2'), kind).toBeUndefined();
  }
  expect(volumeNeeds(store.view)('n1', 'v1')).toBeDefined();
  expect(volumeNeeds(store.view)('n1', 'v2')).toBeUndefined();
  store.run((tx) => removeStack(tx, 'shop'));
  expect(store.view.list('secret')).toEqual([]);
});

test('a user cannot remove what the last good revision needs after a failure', () => {
  const store = afterReleases();
  const web = store.view.byName('service', 'web')!;
  store.run((tx) => tx.patch('service', web.id, afterVerdict(web, { state: 'failed' })));
  expect(store.errorOf((tx) => removePayload(tx, 'secret', 'v1'))).toContain('service web');
  expect(store.errorOf((tx) => removePayload(tx, 'config', 'v1'))).toContain('last good revision');
  expect(store.errorOf((tx) => removeNetwork(tx, 'v1'))).toContain('last good revision');
});

test('a user can remove a secret during an update, and the last good revision keeps its data', () => {
  const store = afterReleases();
  store.run((tx) => removePayload(tx, 'secret', 'v1'));
  expect(store.view.byName('secret', 'v1')).toBeUndefined();
  const kept = store.view.byName('secret', 'v1.1')!;
  expect(kept).toMatchObject({ data: Uint8Array.of(1), spec: { templating: 'golang' } });
  expect(store.errorOf((tx) => removePayload(tx, 'secret', kept.id))).toContain('not_found');
});
