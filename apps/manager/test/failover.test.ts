import { expect, onTestFinished, test } from 'vitest';

import { failoverSettingsOf } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch changes single failover settings, restores defaults with null, and rejects invalid values', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (failover: unknown) =>
    (await server.local().call('patchCluster', { body: { failover } })).item;
  const upgraded = failoverSettingsOf(undefined);
  const changes = { holdTimeoutMs: 0, adoptionWindowMs: 5 };
  expect((await patch(changes)).failoverOverrides).toEqual(changes);
  expect((await patch({ adoptionWindowMs: null })).failover).toEqual({ ...upgraded, holdTimeoutMs: 0 });
  expect((await patch(undefined)).failover.holdTimeoutMs).toBe(0);
  await expect(patch({ holdTimeoutMs: 1e9 })).rejects.toThrow('at most 24 hours');
  await expect(patch({ hold: 1 })).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(patch(false)).rejects.toMatchObject({ code: 'invalid_argument' });
  expect((await patch(null)).failover).toEqual({ ...upgraded, networkVolumes: false });
});

test('an operator fails nodes over, but only an administrator confirms a power-off', async () => {
  const cluster = new FakeCluster(3);
  const [, held = '', cut = ''] = cluster.managers.map(({ nodeId }) => nodeId);
  cluster.commit((tx) => {
    tx.patch('node', held, { status: { state: 'down', addr: '', isHeld: true } });
    tx.patch('node', cut, { status: { state: 'disconnected', addr: '', sinceMs: 1 } });
  });
  const server = await TestApiServer.start(cluster.first);
  onTestFinished(() => server.stop());
  const headers = await server.bearer('operator');
  const operator = server.client(headers);
  const { text } = await server.request('GET', '/metrics', { headers });
  expect(text.match(/^skep_node_failover_held.*/gm)).toEqual([expect.stringContaining(held)]);
  expect(text.match(/^skep_node_disconnected.*/gm)).toEqual([expect.stringContaining(cut)]);
  const { why } = await operator.call('getNode', { params: { node: cut } });
  expect(why?.headline).toContain('will be marked as down at');

  const before = cluster.logIndex;
  const { items } = await operator.call('failOverNodes', { body: { all: true } });
  expect(items.map(({ status }) => status.state)).toEqual(['down', 'down']);
  const body = { nodes: [held], poweredOff: true };
  await server.local().call('failOverNodes', { body });
  const records = cluster.first
    .historyAfter(before)
    .map(({ record }) => `${record.type} ${'action' in record ? record.action : ''}`);
  expect(records.toSorted()).toEqual([
    'audit node.failover',
    'audit node.powered-off',
    'event node.failover',
    'event node.failover',
    'event node.powered-off',
  ]);
  await expect(operator.call('failOverNodes', { body })).rejects.toMatchObject({ code: 'permission_denied' });
});
