import type { RetainedLogsResult } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let server: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterEach(async () => {
  await server.stop();
});

/** Gives the removed service `web` of stack `shop` this many retained tasks. Each has logged its ID. */
function retain(count: number, missing: RetainedLogsResult['missing'] = []): void {
  const service = { serviceId: 'svc', service: 'web', stack: 'shop', nodeId: cluster.first.nodeId };
  const tasks = Array.from({ length: count }, (_, index) => ({
    ...service,
    taskId: `task${String(index)}x`,
    slot: 2,
    version: 1,
    startedAtMs: index,
    endedAtMs: index,
    exitCode: 7,
    sizeBytes: 5,
  }));
  cluster.first.retainedLogs = { tasks, missing };
  cluster.first.streams = (request) => {
    const stream = new FakeStream();
    for (const { taskId, nodeId } of 'retained' in request ? request.retained : []) {
      stream.emit({ type: 'lines', taskId, nodeId, lines: [{ tsNs: '1', stream: 'stdout', text: taskId }] });
    }
    stream.end();
    return stream;
  };
}

describe('retained logs', () => {
  test.each([{ service: ['web'] }, { stack: ['shop'] }, { task: ['task0x'] }, { task: ['task0'] }])(
    'are readable by %j after the removal',
    async (query) => {
      retain(1);
      expect(await server.local().call('getLogs', { query })).toMatchObject({
        tasks: [{ id: 'task0x', service: 'web', slot: 2, node: 'manager-1' }],
        lines: [{ text: 'task0x' }],
      });
    },
  );

  test('are limited to the newest tasks, with notices for the rest and for a node that is down', async () => {
    retain(110, [{ nodeId: 'gone', code: 'down', reason: 'the node is down', isIndexed: true }]);
    const { lines, notices } = await server.local().call('getLogs', { query: { service: ['web'] } });
    expect(lines).toHaveLength(100);
    expect(notices).toEqual([expect.stringContaining('on gone'), expect.stringContaining('100 of 110')]);
    const older = await server.local().call('getLogs', { query: { service: ['web'], untilMs: 0 } });
    expect(older.lines).toMatchObject([{ text: 'task0x' }]);

    const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
    socket.send({ t: 'start', select: { services: ['web'] }, follow: true });
    expect(await socket.frame('src')).toMatchObject({ taskIndex: -1, notice: { code: 'nodeUnreachable' } });
    expect(await socket.frame('end')).toMatchObject({ isFinal: true });
  });

  test('are omitted with previous=false, and an ambiguous task prefix is rejected', async () => {
    retain(2);
    const read = (query: object) => server.local().call('getLogs', { query });
    await expect(read({ service: ['web'], previous: false })).rejects.toMatchObject({ code: 'not_found' });
    await expect(read({ task: ['task'] })).rejects.toMatchObject({ code: 'invalid_argument' });
  });

  test('are listed with their expiry', async () => {
    retain(3);
    expect(await server.local().call('listEndedTasks', { query: { limit: 1 } })).toMatchObject({
      items: [{ id: 'task2x', slot: 2, node: 'manager-1', exitCode: 7, expiresAtMs: 2 + 7 * 86_400_000 }],
      total: 3,
    });
  });
});

test('the list of ended tasks omits those whose node keeps no copy of the log', async () => {
  const task = { container: { image: 'nginx' } };
  const body = { name: 'web', task, mode: { type: 'global' } } as const;
  const { item } = await server.local().call('createService', { body });
  for (const value of ['true', 'false']) {
    cluster.commit((tx) =>
      tx.create('task', {
        id: `disabled${value}`,
        serviceId: item.id,
        serviceName: 'web',
        slot: 0,
        nodeId: cluster.first.nodeId,
        spec: { ...item.spec.task, logDriver: { name: 'syslog', options: { 'cache-disabled': value } } },
        specVersion: item.specVersion,
        startedAtMs: 1,
        status: { state: 'complete', atMs: tx.nowMs, message: '' },
        desiredState: 'shutdown',
        networks: [],
      }),
    );
  }
  const { items } = await server.local().call('listEndedTasks', { query: {} });
  expect(items.map(({ id }) => id)).toEqual(['disabledfalse']);
});

describe('log settings', () => {
  const patch = async (body: Record<string, unknown>) =>
    (await server.local().call('patchCluster', { body })).item;

  test('options are merged, another driver replaces them, and null restores the default', async () => {
    await patch({ logDriver: { options: { 'max-size': '1m' } } });
    expect((await patch({ logDriver: { options: { 'max-file': '2' } } })).logDriver).toEqual({
      name: 'json-file',
      options: { 'max-size': '1m', 'max-file': '2' },
    });
    expect((await patch({ logDriver: { name: 'journald' } })).logDriver).toEqual({ name: 'journald' });
    expect((await patch({ logDriver: null })).logDriver?.options).toEqual({
      'max-size': '20m',
      'max-file': '5',
    });
    expect((await patch({ logRetention: { periodMs: 0 } })).logRetention).toEqual({
      periodMs: 0,
      maxBytes: 1024 ** 3,
    });
  });

  test('the audit entry has the limits, but no other option values', async () => {
    await patch({
      logDriver: { options: { 'max-size': '1m', tag: 'CANARY' } },
      logRetention: { periodMs: 5 },
    });
    const history = JSON.stringify(cluster.first.historyAfter(0, Infinity));
    expect(history).toContain('logDriver.options.max-size unset -> 1m');
    expect(history).toContain('logRetention.periodMs 604800000 -> 5');
    expect(history).not.toContain('CANARY');
  });

  test.each([
    [{ logDriver: { name: 'splunk' } }, /logDriver\.name.*use one of/s],
    [{ logDriver: { options: { 'max-size': 'big' } } }, /logDriver\.options\.max-size.*use a size/s],
    [{ logRetention: { maxBytes: 5 } }, /logRetention\.maxBytes.*at least 1 MiB/s],
    [{ logRetention: { periodMs: -1 } }, /logRetention\.periodMs/],
  ])('rejects %j', async (body, reason) => {
    const headers = await server.bearer('admin');
    const { status, json } = await server.request('PATCH', '/api/v1/cluster', { headers, body });
    expect([status, JSON.stringify(json)]).toEqual([400, expect.stringMatching(reason)]);
  });
});

test('without a leader, the logs of a service report a problem instead of failing', async () => {
  const task = { container: { image: 'nginx' } };
  await server.local().call('createService', { body: { name: 'web', task, mode: { type: 'global' } } });
  cluster.elect(undefined);
  vi.spyOn(cluster.first, 'openStream').mockRejectedValue(new SwarmError('unavailable', 'no leader'));
  const { tasks } = await server.local().call('getLogs', { query: { service: ['web'] } });
  expect(tasks).toMatchObject([{ problem: 'no leader' }]);
});
