import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const SET = 'set00001';
const STATE_AT_MS = Date.parse('2026-03-01T10:00:00Z');

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let api: Client;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(cluster.managers[1]!);
  api = follower.local();
  cluster.commit((tx) => {
    const platform = { architecture: 'x86_64', os: 'linux' };
    const resources = { nanoCpus: 1, memoryBytes: 1 };
    const engine = { version: '0.4.0', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } };
    for (const id of ['a', 'b']) {
      tx.create('node', {
        id,
        spec: { role: 'worker', availability: 'active' },
        status: { state: 'ready', addr: '127.0.0.1' },
        description: { platform, resources, hostname: `host-${id}`, engine },
      });
    }
    const container = { image: 'db', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] };
    tx.create('service', {
      id: 'db1',
      specVersion: 1,
      spec: {
        name: 'db',
        labels: { 'skep.standbys': '1' },
        task: { container },
        mode: { type: 'replicated', replicas: 1 },
      },
    });
    const observed = { storage: 'local', copyId: 'c', hasData: true } as const;
    const onA = { nodeId: 'a', nodeName: 'host-a' };
    const users = [{ service: 'db', slot: 1 }];
    tx.create('volume', { ...onA, id: 'a/data', name: 'data', observed: { ...observed, setId: SET }, users });
    tx.create('volume', {
      ...onA,
      id: 'a/old',
      name: 'old',
      observed: { ...observed, divergedFrom: 'data' },
    });
    tx.create('volumeSet', {
      ...{ id: SET, volumes: ['data'], primaryId: 'a', term: 0, revision: 1, standbysWanted: 1 },
      ...{ maxLagMs: 60_000, standbys: [{ nodeId: 'b', state: 'current', sinceMs: 1 }] },
    });
  });
  const report = { setId: SET, revision: 1 };
  const snapshot = { volumes: ['data'], term: 0, atMs: STATE_AT_MS, ageMs: 2499.5 };
  cluster.first.reportedSets
    .set('a', [{ ...report, role: 'primary', usedBytes: 100, freeBytes: 900 }])
    .set('b', [{ ...report, role: 'standby', snapshot, lagMs: 2000 }]);
});

afterEach(() => Promise.all([leader.stop(), follower.stop()]));

function losePrimary(): void {
  cluster.commit((tx) => {
    tx.patch('node', 'a', { status: { state: 'down', addr: '' } });
    tx.patch('volumeSet', SET, { problems: [{ code: 'failoverManual', stateAtMs: STATE_AT_MS }] });
  });
}

const audited = () =>
  cluster.first
    .historyAfter(0)
    .flatMap(({ record }) => (record.type === 'audit' && record.action === 'volume.promote' ? record : []));

test('a follower lists the lag that only the leader knows', async () => {
  expect((await api.call('listVolumeSets', {})).items).toEqual([
    {
      ...{ id: SET, volumes: ['data'], services: ['db'], standbysWanted: 1, failover: 'manual' },
      ...{ maxLagMs: 60_000, usedBytes: 100, freeBytes: 900, problems: [] },
      primary: { nodeId: 'a', node: 'host-a', state: 'ready' },
      standbys: [{ nodeId: 'b', node: 'host-b', state: 'current', lagMs: 2500, stateAtMs: STATE_AT_MS }],
    },
  ]);
  expect((await api.call('listVolumeSets', { query: { volume: ['old'] } })).items).toEqual([]);
});

test('a placement shows its standbys, or the volume that it diverged from', async () => {
  const [data, old] = (await api.call('listVolumePlacements', {})).items;
  expect(data).toMatchObject({ setId: SET, standbys: [{ node: 'host-b', state: 'current' }] });
  expect([old?.divergedFrom, old?.standbys]).toEqual(['data', undefined]);
});

test('the metrics have the state of standbys on every manager, and their lag on the leader', async () => {
  const scrape = async (server: TestApiServer) =>
    (await server.request('GET', '/metrics', { headers: await leader.bearer() })).text;
  const labels = `volume="data",set_id="${SET}"`;
  expect(await scrape(follower)).toContain(`skep_volume_standbys{${labels},state="current"} 1`);
  expect(await scrape(leader)).toContain(`skep_volume_standby_lag_seconds{${labels},node="host-b"} 2.4995`);
});

test('the promotion of a healthy set is a switchover, listed as a move', async () => {
  const { item } = await api.call('promoteVolume', { body: { volume: 'data' } });
  expect(item).toMatchObject({ type: 'move', set: { id: SET, kind: 'switchover' }, services: ['db'] });
  expect((await api.call('listVolumeSets', {})).items[0]?.transfer?.id).toBe(item.id);
  expect(audited()).toMatchObject([{ target: { name: 'data' }, detail: 'to host-b' }]);
});

test('without the primary, a promotion needs consent to the loss, which is audited', async () => {
  losePrimary();
  const { items } = await api.call('listVolumeSets', { headers: { 'accept-language': 'fr' } });
  expect(items[0]?.primary?.state).toBe('down');
  expect(items[0]?.problems[0]?.why.headline).toMatch(/basculement manuel.*2026-03-01T10:00:00Z/);
  await expect(api.call('promoteVolume', { body: { volume: 'data' } })).rejects.toMatchObject({
    code: 'failed_precondition',
    details: { node: 'host-b', stateAtMs: STATE_AT_MS },
  });
  const { item } = await api.call('promoteVolume', { body: { volume: 'data', acceptLoss: true } });
  expect(item.set).toEqual({ id: SET, kind: 'failover', stateAtMs: STATE_AT_MS });
  expect(audited().at(-1)?.detail).toBe('to host-b, accepting the loss of writes after 2026-03-01T10:00:00Z');
});

test.each(['viewer', 'deployer'] as const)('a %s may list the sets, but not promote', async (role) => {
  const client = follower.client(await leader.bearer(role));
  expect((await client.call('listVolumeSets', {})).items).toHaveLength(1);
  await expect(client.call('promoteVolume', { body: { volume: 'data' } })).rejects.toMatchObject({
    code: 'permission_denied',
  });
});
