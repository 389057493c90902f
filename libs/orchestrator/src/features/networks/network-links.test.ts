import { defined } from '@skep/kernel';
import type { Node } from '@skep/model';
import { WIREGUARD_LABEL, WIREGUARD_PROBLEM_LABEL } from '@skep/model/network-encryption';
import { expect, test } from 'vitest';

import { updateCluster } from '../../admin/cluster/cluster.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { encryptedLinksOf } from './network-links.ts';

const [PRIVATE, PUBLIC, OTHER_PUBLIC] = ['10.0.0.2', '203.0.113.2', '203.0.113.3'];
const ABLE = { [WIREGUARD_LABEL]: `${'A'.repeat(43)}=,7947,0` };

function addNode(
  store: TestStore,
  id: string,
  dataPathAddr: string,
  labels: Record<string, string> = ABLE,
): Node {
  const { description } = store.addNode(id);
  const changes = {
    dataPathAddr,
    description: description && { ...description, engine: { version: '1', labels } },
  };
  store.run((tx) => tx.patch('node', id, changes));
  return store.view.get('node', id)!;
}

test.each([
  ['joins with a public address', PRIVATE, undefined, undefined, PUBLIC, true],
  ['joins with a private address', PUBLIC, undefined, undefined, PRIVATE, undefined],
  ['moves to a public address', PRIVATE, 1, undefined, PUBLIC, true],
  ['moves to another public address', PUBLIC, 1, undefined, OTHER_PUBLIC, true],
  ['moves to a private address', PUBLIC, 1, true, PRIVATE, undefined],
  ['reconnects with encrypted links', PUBLIC, 1, true, PUBLIC, true],
  ['reconnects with running plain links', PUBLIC, 1, undefined, PUBLIC, undefined],
] as const)('a node that %s', (_, before, sessionEpoch, hasEncryptedLinks, address, expected) => {
  const store = new TestStore();
  addNode(store, 'first', '10.0.0.1');
  const node = defined<Node>({ ...addNode(store, 'n', before), sessionEpoch, hasEncryptedLinks });
  expect(encryptedLinksOf(store.view, node, address)).toBe(expected);
});

test('enabling encryption encrypts the links of public nodes, unless a node would be cut off', () => {
  const store = new TestStore();
  addNode(store, 'public', PUBLIC);
  addNode(store, 'private', PRIVATE);
  addNode(store, 'unable', '10.0.0.3', { [WIREGUARD_PROBLEM_LABEL]: 'wg is not installed' });
  const enable = () =>
    store.run((tx) => updateCluster(tx, { spec: requireCluster(tx).spec, encryptNetworks: true }));
  const encrypted = () =>
    store.view.list('node').flatMap(({ id, hasEncryptedLinks }) => (hasEncryptedLinks ? [id] : []));
  expect(enable).toThrow(/fix host-unable \(wg is not installed\)/);
  expect(encrypted()).toEqual([]);
  store.run((tx) => tx.remove('node', 'unable'));
  enable();
  expect(encrypted()).toEqual(['public']);
});
