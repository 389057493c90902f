import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let server: TestApiServer;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterAll(() => server.stop());

test('a node update names the services that it excludes, and a finding names their tasks', async () => {
  const client = server.client(await server.bearer('admin'));
  const { nodeId } = cluster.first;
  const label = async (labels: Record<string, string>) =>
    (await client.call('patchNode', { params: { node: nodeId }, body: { labels } })).warnings;
  const findings = async () =>
    (await client.call('listFindings', {})).items.filter(({ code }) => code === 'service.excludedNode');
  await label({ tier: 'web' });
  const { item } = await client.call('createService', {
    body: {
      name: 'web',
      task: { container: { image: 'nginx:1.27' }, placement: { constraints: ['node.labels.tier==web'] } },
      mode: { type: 'replicated', replicas: 1 },
    },
  });
  cluster.commit((tx) =>
    tx.create('task', {
      id: 'serves',
      serviceId: item.id,
      serviceName: 'web',
      slot: 1,
      nodeId,
      spec: item.spec.task,
      specVersion: item.specVersion,
      status: { state: 'running', atMs: tx.nowMs, message: '' },
      desiredState: 'running',
      networks: [],
    }),
  );
  expect(await label({ rack: '4' })).toBeUndefined();
  expect(await findings()).toEqual([]);

  expect(await label({ tier: 'wbe' })).toEqual([
    expect.stringContaining('constraints of service web (node.labels.tier==web); no other node matches'),
  ]);
  expect(await findings()).toMatchObject([{ severity: 'warning', subject: { name: 'web' } }]);
  expect(JSON.stringify(await findings())).toContain('cannot restart there: web.1 (');

  expect(await label({ tier: 'web' })).toBeUndefined();
  expect(await findings()).toEqual([]);
});
