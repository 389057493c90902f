import { present } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type Cluster } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { TestStore } from '../testing/test-store.ts';
import { createNetwork } from './network.ts';
import { updateNode } from './node.ts';

const RELEASED_LEVEL = 8;
const CA = { certificatePem: '', keyPem: '', fingerprint: '' };
const ROTATION = {
  phase: 'trust',
  stepId: 's',
  startedAtMs: 0,
  other: { certificatePem: '', fingerprint: '' },
} as const;
const LISTENER = { isEnabled: true, port: 2376, hosts: [], caSha256: '' };

type Change = (tx: WriteTx, store: TestStore) => unknown;
const setting =
  (fields: Partial<Cluster>): Change =>
  (tx) =>
    tx.patch('cluster', 'cluster', fields);
const network =
  (fields: object): Change =>
  (tx, store) =>
    createNetwork(tx, { name: 'n', driver: 'overlay', ...fields }, store);
const ENCRYPTED = network({ driverOpts: { encrypted: '' } });

function setUp(level: number) {
  const store = new TestStore();
  const { spec, description } = store.addNode('a');
  const engine = { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(level) } };
  store.run((tx) =>
    tx.patch('node', 'a', { description: { ...present(description, 'description'), engine } }),
  );
  return {
    apply: (change: Change) => store.run((tx) => change(tx, store)),
    promote: () => store.run((tx) => updateNode(tx, { node: 'a', spec: { ...spec, role: 'manager' } })),
  };
}

test.each([
  ['a rotated CA', setting({ ca: { ...CA, channelKey: '00' } })],
  ['a rotated CA', setting({ caRotation: ROTATION })],
  ['encrypted networks', setting({ encryptNetworks: true })],
  ['encrypted networks', ENCRYPTED],
  ['overlay networks with IPv6', network({ ipv6: true })],
  ['the Docker API listener', setting({ dockerListener: LISTENER })],
])('only a current node is promoted in a cluster with %s', (subject, change) => {
  const [old, current] = [setUp(RELEASED_LEVEL), setUp(SESSION_LEVEL)];
  old.apply(change);
  current.apply(change);
  expect(old.promote).toThrow(
    `host-a cannot become a manager, because its version of Skep does not support ${subject}:`,
  );
  expect(current.promote().spec.role).toBe('manager');
});

test('an older node is promoted while no such feature is used, and blocks them before it has joined Raft', () => {
  const { apply, promote } = setUp(RELEASED_LEVEL);
  apply(network({ name: 'plain' }));
  apply(setting({ dockerListener: { ...LISTENER, isEnabled: false } }));
  promote();
  expect(() => apply(ENCRYPTED)).toThrow('on all managers: upgrade host-a');
});

test('a manager that has not reported its level yet is not described as outdated', () => {
  const { apply } = setUp(SESSION_LEVEL);
  const manager = { raftId: 2, addr: '10.0.0.2:2377', reachability: 'reachable', isLeader: false } as const;
  apply((tx) => tx.patch('node', 'a', { manager }));
  expect(() => apply(ENCRYPTED)).toThrow('host-a did not report it yet; try again');
  apply((tx) => tx.patch('node', 'a', { manager: { ...manager, apiUrl: 'https://10.0.0.2:9443' } }));
  expect(() => apply(ENCRYPTED)).toThrow('on all managers: upgrade host-a');
});
