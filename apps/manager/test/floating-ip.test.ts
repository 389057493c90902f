import type { Client } from '@skep/contract';
import { MockProvider } from '@skep/controlplane/testing';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type Node } from '@skep/model';
import type { MemberState } from '@skep/model/floating-ip';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { recordMemberState } from '@skep/orchestrator/features/floating-ip/floating-ip';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const address = '203.0.113.7';
const WAIT = { timeout: 20_000, interval: 20 };

let cluster: FakeCluster;
let server: TestApiServer;
let provider: MockProvider;
let admin: Client;

const hetzner = () => ({
  statusUrl: `${provider.url}/v1/floating_ips/4711`,
  statusField: 'floating_ip.server',
  assignUrl: `${provider.url}/v1/floating_ips/4711/actions/assign`,
  assignBody: '{"server": {server-id}}',
  token: provider.token,
});
const digitalOcean = () => ({
  statusUrl: `${provider.url}/v2/reserved_ips/${address}`,
  statusField: 'reserved_ip.droplet.id',
  assignUrl: `${provider.url}/v2/reserved_ips/${address}/actions`,
  assignBody: '{"type": "assign", "droplet_id": {server-id}}',
  token: provider.token,
});

const view = async () => (await admin.call('getFloatingIp')).item!;
const states = async () => (await view()).nodes.map(({ state }) => state).join();
const problems = async () =>
  (await view()).problems.map(({ code }) => code.replace('floatingIp.', '')).join();
const messages = async () => (await view()).problems.map(({ message }) => message).join();

function report(...reported: MemberState[]): void {
  cluster.commit((tx) =>
    reported.forEach((state, index) => recordMemberState(tx, `n${index + 1}`, { address, state })),
  );
}

function setState(id: string, state: Node['status']['state']): void {
  cluster.commit((tx) => void tx.patch('node', id, { status: { state, addr: '' } }));
}

async function setHook(hook = hetzner()): Promise<void> {
  await admin.call('putFloatingIp', { body: { address, hook } });
  report('standby', 'standby');
}

beforeEach(async () => {
  cluster = new FakeCluster(1);
  provider = await new MockProvider().listen({ host: '127.0.0.1', port: 0 });
  server = await TestApiServer.start(cluster.first);
  admin = server.local();
  cluster.commit((tx) => {
    const { description } = tx.get('node', cluster.first.nodeId)!;
    for (const id of ['1', '2']) {
      const labels = {
        [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL),
        'skep.host-addresses': `203.0.113.${id}`,
        'skep.host-networks': '203.0.113.0/24',
      };
      tx.create('node', {
        id: `n${id}`,
        spec: { role: 'worker', availability: 'active', labels: { edge: '', 'server-id': id } },
        description: { ...description!, hostname: `n${id}`, engine: { version: '1', labels } },
        status: { state: 'ready', addr: `203.0.113.${id}` },
      });
    }
  });
  await admin.call('updateProxy', { body: { nodeLabel: 'edge', consoleDomain: 'skep.test' } });
});

afterEach(async () => {
  await server.stop();
  provider.close();
});

test('reports where VRRP has put the address', async () => {
  await admin.call('putFloatingIp', { body: { address } });
  expect([await states(), await problems()]).toEqual(['pending,pending', 'unheld']);
  report('holding', 'standby');
  expect([await states(), await problems()]).toEqual(['holding,standby', '']);
  await expect.poll(() => cluster.first.view(requireCluster).floatingIp?.holderId, WAIT).toBe('n1');
  report('holding', 'holding');
  expect(await messages()).toContain('Several nodes hold the floating IP 203.0.113.7: n1');
  report('holding', 'unhealthy');
  expect(await problems()).toBe('noStandby');
  setState('n1', 'disconnected');
  expect(await problems()).toBe('disconnected');
  setState('n1', 'down');
  expect(await problems()).toBe('unheld');
  const { items } = await admin.call('listFindings');
  expect(items).toContainEqual(expect.objectContaining({ code: 'floatingIp.unheld', severity: 'error' }));
});

test.each([
  ['Hetzner Cloud', hetzner],
  ['DigitalOcean', digitalOcean],
])('moves the address at %s once, and not back', async (_name, hook) => {
  await setHook(hook());
  await expect.poll(states, WAIT).toBe('holding,standby');
  report('unhealthy', 'standby');
  await expect.poll(states, WAIT).toBe('unhealthy,holding');
  report('standby', 'standby');
  expect([await states(), await problems()]).toEqual(['standby,holding', '']);
  expect(provider.assigned).toEqual([1, 2]);
});

test('leaves the address on a healthy node that has it already', async () => {
  provider.serverId = 2;
  await setHook();
  await expect.poll(states, WAIT).toBe('standby,holding');
  expect(provider.assigned).toEqual([]);
});

test('reports a failing hook, retries it, and never reveals the token', async () => {
  provider.failure = 403;
  await setHook();
  await expect.poll(messages, WAIT).toContain('returned HTTP 403');
  const audit = cluster.first.historyAfter(0, Infinity);
  const visible = JSON.stringify([
    await view(),
    await admin.call('listFindings'),
    cluster.first.view(requireCluster),
    audit,
  ]);
  expect(visible).toContain('floatingIp.update');
  expect(visible).not.toContain(provider.token);
  provider.failure = undefined;
  await expect.poll(problems, WAIT).toBe('');
  expect(JSON.stringify(cluster.first.historyAfter(0, Infinity))).toContain('floatingIp.use');
});

test('a wrong status field moves nothing', async () => {
  await setHook({ ...hetzner(), statusField: 'floating_ip.droplet' });
  await expect.poll(messages, WAIT).toContain('has no server ID at floating_ip.droplet');
  expect(provider.assigned).toEqual([]);
});

test('tries the next node if the provider rejects one', async () => {
  const spec = { role: 'worker', availability: 'active', labels: { edge: '', 'server-id': 'null' } } as const;
  cluster.commit((tx) => void tx.patch('node', 'n1', { spec }));
  await setHook();
  await expect.poll(states, WAIT).toBe('standby,holding');
});

test('moves nothing without a confirmed quorum', async () => {
  vi.spyOn(cluster.first, 'catchUp').mockRejectedValue(new Error('no majority'));
  await setHook();
  await expect.poll(messages, WAIT).toContain('no majority');
  expect(provider.assigned).toEqual([]);
});

test('a restored copy of the cluster does not take the address', async () => {
  cluster.commit((tx) => void tx.update('cluster', { ...requireCluster(tx), recovery: { sinceMs: 0 } }));
  const quorum = vi.spyOn(cluster.first, 'catchUp');
  await setHook();
  expect(await problems()).toBe('paused');
  provider.serverId = 2;
  cluster.commit((tx) => {
    const { recovery: _recovery, ...rest } = requireCluster(tx);
    tx.update('cluster', rest);
  });
  await expect.poll(states, WAIT).toBe('standby,holding');
  expect([provider.assigned, quorum.mock.calls]).toEqual([[], []]);
});

test('the stored token goes only to the stored URLs, and only an administrator sets it', async () => {
  const { token: _token, ...hook } = hetzner();
  const put = (client: Client, change = {}) =>
    client.call('putFloatingIp', { body: { address, hook: { ...hook, ...change } } });
  await expect(put(admin)).rejects.toThrow('hook.token is required');
  await setHook();
  await expect(put(admin, { assignUrl: `${provider.url}/other` })).rejects.toThrow('hook.token is required');
  await expect(put(admin, { caPem: 'other' })).rejects.toThrow('hook.token is required');
  await put(admin);
  await expect.poll(states, WAIT).toBe('holding,standby');
  const operator = server.client(await server.bearer('operator'));
  await expect(put(operator)).rejects.toMatchObject({ code: 'permission_denied' });
  expect((await operator.call('getFloatingIp')).item?.hook).toEqual(hook);
});
