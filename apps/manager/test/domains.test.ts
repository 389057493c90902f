import { afterAll, beforeAll, expect, test } from 'vitest';

import { mask } from '@skep/contract';
import type { RouteTraffic } from '@skep/controlplane';
import { MANAGER_LEVEL, SESSION_LEVEL, SESSION_LEVEL_LABEL, type NodeCondition } from '@skep/model';
import { EMPTY_HISTOGRAM } from '@skep/wire';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(1);
let server: TestApiServer;

function setNode(conditions: NodeCondition[] = []): void {
  cluster.commit((tx) => {
    const node = tx.get('node', cluster.first.nodeId)!;
    const engine = { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } };
    tx.update('node', {
      ...node,
      description: { ...node.description!, engine },
      manager: { ...node.manager!, level: MANAGER_LEVEL },
      status: { ...node.status, conditions },
    });
  });
}

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
  setNode();
  expect((await server.local().call('getProxy')).nodes).toMatchObject([{ state: 'idle' }]);
  const labels = {
    'skep.domain': 'a.test/shop',
    'skep.domain.certificate': 'none',
    'skep.domain.redirect-from': 'b.test',
  };
  const task = { container: { image: 'nginx' } };
  await server
    .local()
    .call('createService', { body: { name: 'web', labels, task, mode: { type: 'global' } } });
});

afterAll(() => server.stop());

test('a viewer lists the domains with their addresses and problems', async () => {
  const { items } = await server
    .client(await server.bearer('viewer'))
    .call('listDomains', { query: { service: 'web' } });
  expect(items).toMatchObject([
    { domain: 'a.test/shop', url: 'http://a.test/shop', targets: 0, problems: [{ code: 'domain.noTasks' }] },
    { domain: 'b.test', redirectTo: 'http://a.test/shop', problems: [] },
  ]);
  expect((await server.local().call('listDomains', { query: { service: 'other' } })).items).toEqual([]);
});

test('a node whose proxy cannot run is named, for the proxy and for each domain', async () => {
  setNode([{ kind: 'proxyPortInUse', params: { ports: '80' }, sinceMs: 1 }]);
  const message = expect.stringContaining('manager-1 cannot serve domains on port 80') as string;
  expect((await server.local().call('getProxy')).nodes).toMatchObject([{ state: 'failed', message }]);
  expect((await server.local().call('listDomains', {})).items[1]?.problems).toMatchObject([{ message }]);
  setNode();
});

test('only an administrator changes the settings', async () => {
  const body = { httpPort: 8080 };
  const deployer = server.client(await server.bearer('deployer'));
  await expect(deployer.call('updateProxy', { body })).rejects.toMatchObject({ code: 'permission_denied' });
  expect((await server.local().call('updateProxy', { body })).item.settings).toMatchObject(body);
  expect((await server.local().call('listDomains', {})).items[0]?.url).toBe('http://a.test:8080/shop');
});

test('traffic is absent until it is measured', async () => {
  const usage = async () => (await server.local().call('listRouteUsage', {})).items;
  expect(await usage()).toEqual([
    { id: expect.any(String), domain: 'a.test/shop', service: expect.anything() },
  ]);
  const counts = { requestsTotal: 4, clientErrorsTotal: 2, serverErrorsTotal: 1, connectErrorsTotal: 0 };
  const traffic = {
    atMs: 1,
    everyMs: 10_000,
    totals: counts,
    perSecond: counts,
    latencyMs: 30,
    latencyRates: EMPTY_HISTOGRAM.with(11, 4),
    latencyTotals: EMPTY_HISTOGRAM.with(11, 4).with(-1, 1),
  };
  cluster.first.usageView = { ...cluster.first.usageView, route: () => traffic };
  expect(await usage()).toMatchObject([
    { usage: { requestsPerSecond: 4, serverErrorsPerSecond: 1, latencyMs: 30, latencyP95Ms: 34.5 } },
  ]);
  const { text } = await server.request('GET', '/metrics', { headers: await server.bearer('viewer') });
  const labels = 'service="web",domain="a.test/shop"';
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      `skep_route_latency_seconds{${labels}} 0.03`,
      '# TYPE skep_route_response_seconds histogram',
      `skep_route_response_seconds_bucket{${labels},le="0.025"} 0`,
      `skep_route_response_seconds_bucket{${labels},le="0.05"} 4`,
      `skep_route_response_seconds_bucket{${labels},le="+Inf"} 5`,
      `skep_route_response_seconds_sum{${labels}} 300.12`,
    ]),
  );
});

test('server errors are a problem of the domain, unless they are older than its tasks or due to maintenance', async () => {
  cluster.commit((tx) => {
    const { id, spec, specVersion } = tx.byName('service', 'web')!;
    tx.create('task', {
      ...{ id: 't', serviceId: id, serviceName: 'web', slot: 0, spec: spec.task, specVersion },
      status: { state: 'running', atMs: 100, message: '' },
      startedAtMs: 100,
      desiredState: 'running',
      networks: [{ networkId: 'n', addresses: ['10.0.0.2/24'] }],
    });
  });
  const problemsAt = async (failingAtMs: number) => {
    const traffic = { failingAtMs } as RouteTraffic;
    cluster.first.usageView = { ...cluster.first.usageView, route: () => traffic };
    return (await server.local().call('listDomains', {})).items[0]?.problems;
  };
  expect(await problemsAt(99)).toEqual([]);
  expect(await problemsAt(100)).toMatchObject([{ code: 'domain.failing', params: { port: '80' } }]);
  const findings = async (listening: number[] | undefined, wasServed?: boolean) => {
    const status = {
      state: 'running',
      atMs: 100,
      message: '',
      ...(listening && { ports: { listening } }),
    } as const;
    cluster.commit((tx) => tx.patch('task', 't', { status }));
    cluster.first.usageView = { ...cluster.first.usageView, route: () => ({ wasServed }) as RouteTraffic };
    const { items } = await server.local().call('listFindings', { query: { kind: 'domain' } });
    return items.map(({ severity, code }) => `${severity} ${code}`);
  };
  expect(await findings([3000]), 'a closed port, without traffic').toEqual(['error domain.refused']);
  expect(await findings([80])).toEqual([]);
  expect(await findings([80], false), 'no request since the failures').toEqual(['unknown domain.unverified']);
  expect(await findings(undefined)).toEqual(['unknown domain.unverified']);
  expect(await findings(undefined, true)).toEqual([]);
  cluster.commit((tx) => {
    const { id, spec } = tx.byName('service', 'web')!;
    tx.patch('service', id, {
      spec: { ...spec, labels: { ...spec.labels, 'skep.domain.maintenance': 'true' } },
    });
  });
  expect((await problemsAt(100))?.map(({ code }) => code)).not.toContain('domain.failing');
});

test('route options need current managers, and their problems are reported', async () => {
  const labels = {
    'skep.domain': 'c.test/Notes',
    'skep.domain.certificate': 'none',
    'skep.domain.maintenance': 'true',
    'skep.domain.forward-auth': 'e.test',
    'skep.domain-e': 'e.test',
    'skep.domain-e.public': 'true',
    'skep.domain.forward-auth-path': '/',
    'skep.domain.request-header.X-Key': 'credential',
    'skep.domain-d': 'd.test',
    'skep.domain-d.forward-auth': 'a.test/shop/auth',
    'skep.domain-d.forward-auth-path': '/',
  };
  const create = () =>
    server.local().call('createService', {
      body: { name: 'notes', labels, task: { container: { image: 'nginx' } }, mode: { type: 'global' } },
    });
  const { item } = await create();
  const { items } = await server.local().call('listDomains', { query: { service: 'notes' } });
  expect(items[0]?.url).toMatch(/\/Notes$/);
  expect(items[0]?.problems.map(({ code }) => code)).toEqual([
    'domain.authDown',
    'domain.maintenance',
    'domain.noTasks',
  ]);
  expect(items[1]?.problems[0]?.message).toContain(
    'no authentication service has the domain a.test/shop/auth',
  );
  expect(JSON.stringify([item, items]).match(/credential/g)).toHaveLength(2);
  expect(JSON.stringify(mask([item, items]))).not.toContain('credential');
});
