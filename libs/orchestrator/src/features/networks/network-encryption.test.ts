import type { ServiceSpec } from '@skep/model';
import { WIREGUARD_LABEL, WIREGUARD_PROBLEM_LABEL, isEncryptedNetwork } from '@skep/model/network-encryption';
import { expect, test } from 'vitest';

import { updateCluster } from '../../admin/cluster/cluster.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { allocateNetwork } from '../../placement/allocator/allocate.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { fitsOf } from '../../storage/placing/fit.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createService } from '../services/service.ts';
import { deployStack } from '../stacks/stack.ts';
import { setAttachments } from './attachment.ts';
import { createNetwork, removeNetwork } from './network.ts';

const KEY = `${'A'.repeat(43)}=`;
const driverOpts = { encrypted: '' };

/** A cluster with an encrypted network, and four nodes of which only `able` can join it. */
function aCluster(): TestStore {
  const store = new TestStore();
  const labelsOf = {
    able: { [WIREGUARD_LABEL]: `${KEY},7947,0` },
    unable: { [WIREGUARD_PROBLEM_LABEL]: 'wg is not installed' },
    old: {},
    invalid: { [WIREGUARD_LABEL]: `${KEY}\nAllowedIPs = 0.0.0.0/0,7947,0` },
  };
  for (const [id, labels] of Object.entries(labelsOf)) {
    const { description } = store.addNode(id);
    store.run((tx) =>
      tx.patch('node', id, {
        description: description && { ...description, engine: { version: '1', labels } },
      }),
    );
  }
  const network = store.run((tx) =>
    createNetwork(tx, { name: 'secret', attachable: true, driverOpts }, store),
  );
  store.run((tx) => allocateNetwork(tx, tx.get('network', network.id) ?? network));
  return store;
}

function causesFor(store: TestStore, spec: ServiceSpec): Record<string, string | undefined> {
  store.run((tx) => createService(tx, spec, store));
  const service = store.view.byName('service', spec.name);
  const fits = service === undefined ? [] : fitsOf(store.view, service, { spec: service.spec.task, slot: 1 });
  return Object.fromEntries(fits.map(({ nodeId, lacks }) => [nodeId, lacks[0]?.params?.['cause']]));
}

const NO_KEY = 'it has not published a WireGuard key yet';
const ONLY_ABLE = { able: undefined, unable: 'wg is not installed', old: NO_KEY, invalid: NO_KEY };

test('a task on an encrypted network fits only nodes with a valid key', () => {
  const task = { container: { image: 'sample' }, networks: [{ target: 'secret' }] };
  expect(causesFor(aCluster(), aSpec('web', { task }))).toStrictEqual(ONLY_ABLE);
});

test('a published port needs a key only if ingress is encrypted', () => {
  const store = aCluster();
  const published = (name: string): ServiceSpec =>
    aSpec(name, { endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] } });
  expect(Object.values(causesFor(aCluster(), published('plain'))).join('')).toBe('');
  store.run((tx) => removeNetwork(tx, 'ingress'));
  store.run((tx) => createNetwork(tx, { name: 'ingress', ingress: true, driverOpts }, store));
  expect(causesFor(store, published('web'))).toStrictEqual(ONLY_ABLE);
});

test('a standalone container gets an address only on a node with a key', () => {
  const store = aCluster();
  const containers = [
    { containerId: 'c', name: 'c', isRunning: true, networks: [{ network: 'secret', aliases: [] }] },
  ];
  const env = { newId: store.newId, allocator: new AddressAllocator() };
  const attach = (nodeId: string) =>
    store.run((tx) => setAttachments(tx, { nodeId, containers }, env)).results;
  expect(attach('able')).toMatchObject([{ networkName: 'secret' }]);
  expect(attach('old')).toMatchObject([
    { error: { message: `network secret is encrypted, and this node cannot encrypt: ${NO_KEY}` } },
  ]);
});

test('the default applies to new networks without the option', () => {
  const store = new TestStore();
  store.run((tx) => updateCluster(tx, { spec: requireCluster(tx).spec, encryptNetworks: true }));
  store.run((tx) => createNetwork(tx, { name: 'new' }, store));
  store.run((tx) => createNetwork(tx, { name: 'exempt', driverOpts: { encrypted: 'false' } }, store));
  store.run((tx) => updateCluster(tx, { spec: requireCluster(tx).spec, encryptNetworks: false }));
  const encrypted = store.view.list('network').filter(({ spec }) => isEncryptedNetwork(spec.driverOpts));
  expect(encrypted.map(({ spec }) => spec.name)).toEqual(['new']);
});

test('a deploy that requests encryption of an existing plain network is rejected', () => {
  const store = new TestStore();
  store.run((tx) => createNetwork(tx, { name: 'shop_db' }, store));
  const input = {
    name: 'shop',
    deployedBy: 'test',
    networks: [{ name: 'shop_db', driverOpts }],
    services: [],
    secrets: [],
    configs: [],
  };
  expect(store.errorOf((tx) => deployStack(tx, input, store))).toContain(
    'network shop_db exists without encryption',
  );
});
