import { expect, onTestFinished, test } from 'vitest';

import { readerFor } from '@skep/controlplane';

import { inTimeZone } from '../src/health/finding-views.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a follower returns no findings while they are unchanged, and a change at once', async () => {
  const cluster = new FakeCluster(2);
  cluster.commit((tx) => {
    for (const { nodeId, raftId } of cluster.managers) {
      tx.patch('node', nodeId, {
        manager: {
          raftId,
          addr: '10.0.0.1:2377',
          reachability: 'reachable',
          isLeader: nodeId === cluster.first.nodeId,
        },
      });
    }
  });
  const [leader, follower] = await Promise.all(cluster.managers.map((each) => TestApiServer.start(each)));
  onTestFinished(async () => {
    await Promise.all([leader?.stop(), follower?.stop()]);
  });
  const client = follower!.client(await leader!.bearer('admin'));
  const list = (query = {}) => client.call('listFindings', { query });
  await expect
    .poll(async () => (await list()).items.map(({ code }) => code), { timeout: 20_000 })
    .not.toContain('manager.unchecked');
  const { digest } = await list();
  expect(await list({ unless: digest })).toMatchObject({ digest, items: [], checks: [], isPartial: false });

  await client.call('createService', {
    body: { name: 'web', task: { container: { image: 'nginx' } }, mode: { type: 'replicated', replicas: 1 } },
  });
  expect((await list({ unless: digest })).items.map(({ subject }) => subject.name)).toContain('web');
  expect(await list({ limit: 1 })).toMatchObject({ isPartial: true });
});

test('the digest cannot be computed from the findings, so it confirms no guess at a masked value', async () => {
  const { first } = new FakeCluster(1);
  const listOnce = async () => {
    const server = await TestApiServer.start(first);
    try {
      return await server.local().call('listFindings', { query: { subject: ['none'] } });
    } finally {
      await server.stop();
    }
  };
  const [before, after] = [await listOnce(), await listOnce()];
  expect([after.items, after.checks]).toEqual([before.items, before.checks]);
  expect(after.digest).not.toBe(before.digest);
});

test.each([
  ['Asia/Tokyo', '1970-01-01 09:00'],
  ['Etc/Unknown', '1970-01-01 00:00 UTC'],
])('formats the times of findings for the zone %s', (zone, text) => {
  expect(inTimeZone(readerFor('en'), zone).time(0)).toBe(text);
});
