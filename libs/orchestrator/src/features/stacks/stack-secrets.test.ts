import { expect, test } from 'vitest';

import { STACK_LABEL } from '@skep/model';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { deployStack, removeStack, removeStackBatch } from './stack.ts';

const labels = { [STACK_LABEL]: 'shop' };
const GENERATED = { PASSWORD: '<unchanged>' };

function deploy(store: TestStore, variables: Record<string, string>, data?: Uint8Array): void {
  const file = { name: 'f', uid: '0', gid: '0', mode: 0o444 };
  const container = { image: 'db', secrets: [{ secretId: '', secretName: 'shop_password', file }] };
  const objects = {
    networks: [],
    configs: [],
    secrets: [{ spec: { name: 'shop_password', labels }, ...(data && { data }) }],
    services: [aSpec('shop_db', { labels, task: { container } })],
  };
  store.run((tx) => deployStack(tx, { name: 'shop', ...objects, variables, deployedBy: 'ann' }, store));
}

function deployed(variables: Record<string, string>, user = 'shop_db'): TestStore {
  const store = new TestStore();
  deploy(store, variables, Uint8Array.of(7));
  const users = [{ service: user, slot: 1 }];
  store.run((tx) =>
    tx.create('volume', { id: 'n1/data', name: 'data', nodeId: 'n1', nodeName: 'h1', users }),
  );
  return store;
}

test('a removed stack keeps its generated secrets for the next deploy', () => {
  const store = deployed(GENERATED);
  store.run((tx) => removeStackBatch(tx, 'shop', 100));
  store.run((tx) => removeStack(tx, 'shop'));
  deploy(store, GENERATED);
  expect(store.view.byName('secret', 'shop_password')?.data).toEqual(Uint8Array.of(7));
});

test('another removal deletes them only after their volumes', () => {
  const store = deployed(GENERATED);
  store.run((tx) => removeStack(tx, 'shop'));
  expect(store.errorOf((tx) => removeStack(tx, 'shop'))).toContain('Nothing found');
  store.run((tx) => tx.remove('volume', 'n1/data'));
  store.run((tx) => removeStack(tx, 'shop'));
  expect(store.view.list('secret')).toEqual([]);
});

test.each([
  ['come from files', {}, 'shop_db'],
  ['protect no volume', GENERATED, 'blog_db'],
])('secrets that %s are removed with their stack', (_title, variables, user) => {
  const store = deployed(variables, user);
  store.run((tx) => removeStack(tx, 'shop'));
  expect(store.view.list('secret')).toEqual([]);
});
