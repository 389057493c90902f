import type { Node } from '@skep/model';
import { FLOATING_IP_MEMBERS_MAX, type FloatingIp, type MemberState } from '@skep/model/floating-ip';
import { beforeEach, describe, expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { recordMemberState, removeFloatingIp, setFloatingIp } from './floating-ip.ts';
import { decideHook, nextVrrpHolderId } from './holder.ts';
import { planMembers } from './members.ts';

const ADDRESS = '192.168.1.50';
const HOOK = {
  statusUrl: 'https://api.test/ip',
  statusField: 'server',
  assignUrl: 'https://api.test/ip/assign',
  assignBody: '{"server": {server-id}}',
  encryptedToken: '',
};

let store: TestStore;
const stored = (): FloatingIp => store.view.cluster()!.floatingIp!;
const report = (nodeId: string, state: MemberState, address = ADDRESS): void =>
  store.run((tx) => recordMemberState(tx, nodeId, { address, state }));
const setState = (id: string, state: Node['status']['state']): unknown =>
  store.run((tx) => tx.patch('node', id, { status: { state, addr: '' } }));

function addNode(id: string, addresses: string, networks: string): void {
  const { description } = store.addNode(id, { labels: { 'server-id': `server-${id}` } });
  const labels = {
    'skep.host-addresses': addresses,
    'skep.host-networks': networks,
  };
  store.run((tx) =>
    tx.patch('node', id, { description: { ...description!, engine: { version: '1', labels } } }),
  );
}

beforeEach(() => {
  store = new TestStore();
  addNode('a', '192.168.1.2', '192.168.1.1/32,192.168.0.0/16,192.168.1.0/24');
  addNode('b', '10.9.0.3,192.168.1.3', '10.9.0.0/24,192.168.1.0/24');
  addNode('c', '192.168.1.4', '192.168.1.0/24');
});

test.each([
  ['192.168.1.3', 'is an address of node host-b'],
  ['192.168.1.1', 'is a gateway or DNS server of node host-a'],
  ['192.168.1.0', 'network or broadcast address of 192.168.1.0/24'],
  ['192.168.1.255', 'network or broadcast address'],
  ['192.168.2.50', 'outside the subnet of every proxy node'],
  ['2001:db8::1', 'is an IPv6 address'],
  ['192.168.1.50/24', 'without a prefix length'],
  ['224.0.0.18', 'not a unicast IPv4 address'],
])('rejects the address %s', (address, message) => {
  expect(store.errorOf((tx) => setFloatingIp(tx, { address }))).toContain(message);
});

test.each([
  [{ assignUrl: 'https://other.test/assign' }, 'must go to one server'],
  [{ assignUrl: 'https://api.test{server-id}/' }, 'must go to one server'],
  [{ assignBody: '{}' }, 'does not name the server'],
  [{ assignBody: 'server={server-id}' }, 'not valid JSON'],
])('rejects a hook with %j', (change, message) => {
  const hook = { ...HOOK, ...change };
  expect(store.errorOf((tx) => setFloatingIp(tx, { address: ADDRESS, hook }))).toContain(message);
});

test('a hook needs a node with a server ID that is safe in a request', () => {
  const spec = { role: 'worker', availability: 'active', labels: { 'server-id': '1, "x": 2' } } as const;
  store.run((tx) => ['a', 'b', 'c'].forEach((id) => tx.patch('node', id, { spec })));
  expect(store.errorOf((tx) => setFloatingIp(tx, { address: ADDRESS, hook: HOOK }))).toContain(
    'no proxy node has the label server-id',
  );
});

test('needs a proxy node', () => {
  store = new TestStore();

  expect(store.errorOf((tx) => setFloatingIp(tx, { address: ADDRESS }))).toMatch(/^failed_precondition/);
});

describe('with VRRP', () => {
  beforeEach(() => void store.run((tx) => setFloatingIp(tx, { address: ADDRESS })));

  test('the members are the proxy nodes of the subnet, and new ones come last', () => {
    addNode('0', '192.168.1.9', '192.168.1.0/24');

    addNode('routed', '192.168.2.2', '192.168.2.0/24,192.168.1.0/24');
    setState('c', 'down');
    const addresses = planMembers(store.view, stored()).map(({ peerAddress }) => peerAddress);
    expect(addresses).toEqual(['192.168.1.2', '192.168.1.3', '192.168.1.4', '192.168.1.9']);
  });

  test('the number of members is limited', () => {
    for (let index = 100; index < 140; index++) {
      addNode(String(index), `192.168.1.${String(index)}`, '192.168.1.0/24');
    }
    expect(planMembers(store.view, stored())).toHaveLength(FLOATING_IP_MEMBERS_MAX);
  });

  test('reports last until the address changes', () => {
    report('a', 'holding');
    report('b', 'holding', '192.168.1.51');
    const states = (address: string) =>
      store.run((tx) => setFloatingIp(tx, { address })).members.flatMap(({ state }) => state ?? []);
    expect(states(ADDRESS)).toEqual(['holding']);
    expect(states('192.168.1.51')).toEqual([]);
    store.run(removeFloatingIp);
    expect(store.errorOf(removeFloatingIp)).toMatch(/^not_found/);
  });

  test('a new holder is recorded once the former one is not ready', () => {
    report('a', 'holding');
    report('b', 'holding');
    const floatingIp = { ...stored(), holderId: 'a' };
    expect(nextVrrpHolderId(store.view, floatingIp)).toBe('a');
    setState('a', 'down');
    expect(nextVrrpHolderId(store.view, floatingIp)).toBe('b');
  });
});

describe('with a hook', () => {
  const targets = (serverId: string | null): string =>
    decideHook(store.view, stored(), serverId)
      .targets.map(({ id }) => id)
      .join();
  beforeEach(() => {
    store.run((tx) => setFloatingIp(tx, { address: ADDRESS, hook: HOOK }));
    report('a', 'standby');
    report('b', 'standby');
  });

  test('a free or foreign address goes to a node that has reported a healthy proxy', () => {
    expect([targets(null), targets('stranger')]).toEqual(['a,b', 'a,b']);
    setState('a', 'disconnected');
    expect(targets(null)).toBe('b');
  });

  test.each(['ready', 'unknown', 'disconnected'] as const)('a holder that is %s keeps it', (state) => {
    setState('b', state);
    expect([targets('server-b'), targets('server-c')]).toEqual(['', '']);
  });

  test.each([
    ['down', () => setState('b', 'down')],
    ['unhealthy', () => report('b', 'unhealthy')],
    [
      'drained',
      () =>
        store.run((tx) =>
          tx.patch('node', 'b', { spec: { ...tx.get('node', 'b')!.spec, availability: 'drain' } }),
        ),
    ],
  ])('it leaves a holder that is %s', (_name, change) => {
    change();
    expect(targets('server-b')).toBe('a');
  });
});
