import { MANAGER_LEVEL } from '@skep/model';
import { deferredDefaultsOf } from '@skep/orchestrator/features/services/deferred-defaults';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(1);
let server: TestApiServer;

const setPortReadiness = (portReadiness: boolean): unknown =>
  cluster.commit((tx) => tx.patch('cluster', tx.cluster()!.id, { portReadiness }));

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
  cluster.commit((tx) => {
    const node = tx.get('node', cluster.first.nodeId)!;
    tx.update('node', { ...node, manager: { ...node.manager!, level: MANAGER_LEVEL } });
  });
  setPortReadiness(true);
});

afterAll(() => server.stop());

const open = (domain: string) => ({ 'skep.domain': domain });
const restricted = (domain: string) => ({ ...open(domain), 'skep.domain.allow': '192.0.2.0/24' });
const service = (labels: object, ports: readonly unknown[] = []) => ({
  image: 'app',
  ports,
  deploy: { labels },
});

async function problemsOf(services: object): Promise<string> {
  const body = { source: JSON.stringify({ services }) };
  const { warnings, blockers } = await server.local().call('planStack', { params: { stack: 's' }, body });
  expect(warnings.filter(({ code }) => code === 'route_bypass')).toEqual([]);
  expect(blockers.filter(({ code }) => code !== 'route_bypass')).toEqual([]);
  return [...blockers, ...warnings]
    .flatMap(({ code, message }) => (code.startsWith('route_') ? [message] : []))
    .join('\n');
}

const NONE = /^$/;

test.each([
  [['8080:80'], /port 8080:80 bypasses allow on a.test;/],
  [['3000'], /port 3000 bypasses/],
  [[{ target: 80, published: 8080, mode: 'host' }], /port 8080:80 bypasses/],
  [['2200:22', '3000:3000'], /^s_web: the published port 3000:3000 [^;]+; remove/],
  [['127.0.0.1:8080:80'], NONE],
  [['8080:80/udp'], NONE],
  [['2200:22'], NONE],
])('a restricted route with the ports %j', async (ports, expected) => {
  expect(await problemsOf({ web: service(restricted('a.test'), ports) })).toMatch(expected);
  expect(await problemsOf({ web: service(open('a.test'), ports) })).toBe('');
});

test.each([
  ['a.test', 'b.test', {}, /b.test reach the same port/],
  ['x.a.test/admin', '*.a.test', {}, /\*.a.test reach the same port/],
  ['a.test/admin', 'a.test/pub', { 'skep.domain-b.strip-prefix': 'true' }, /pub reach the same port/],
  ['a.test/admin', 'a.test', {}, NONE],
  ['a.test', 'a.test/hook', {}, NONE],
  ['a.test', 'b.test', { 'skep.domain-b.port': '81' }, NONE],
  ['a.test', 'b.test', { 'skep.domain-b.allow': '10.0.0.0/8' }, NONE],
])('a service restricts %s and also has %s %j', async (first, second, options, expected) => {
  const web = service({ ...restricted(first), 'skep.domain-b': second, ...options });
  expect(await problemsOf({ web })).toMatch(expected);
});

test.each([
  [
    'a.test',
    'a.test/api',
    /^s_web: requests to a.test\/api of s_api are not covered by allow on a.test of s_web; restrict/,
  ],
  ['*.a.test', 'x.a.test', /not covered/],
  ['a.test/api', 'a.test', NONE],
  ['a.test/api', 'a.test/apix', NONE],
])('one service restricts %s, and another has %s', async (first, second, expected) => {
  expect(await problemsOf({ web: service(restricted(first)), api: service(open(second)) })).toMatch(expected);
});

test.each([
  ['outer', restricted('*.c.test'), open('x.c.test')],
  ['inner', open('x.d.test'), restricted('*.d.test')],
])('service create is rejected if the %s domain exists already', async (name, first, second) => {
  const spec = { task: { container: { image: 'app' } }, mode: { type: 'global' } } as const;
  await server.local().call('createService', { body: { ...spec, name, labels: first } });
  const body = { ...spec, name: `${name}2`, labels: second };
  await expect(server.local().call('createService', { body })).rejects.toThrow('not covered');
});

test('a way around a restriction is accepted if it is marked as public', async () => {
  const second = {
    'skep.domain-b': 'b.test',
    'skep.update.strategy': 'blue-green',
    'skep.update.test-domain': 'b.test',
  };
  expect(await problemsOf({ web: service({ ...restricted('a.test'), ...second }) })).toMatch(
    'skep.domain-b.public=true',
  );
  const marks = { 'skep.domain-b.public': 'true', 'skep.public-ports': '80' };
  const api = service({ ...open('a.test/api'), 'skep.domain.public': 'true' });
  expect(
    await problemsOf({ web: service({ ...restricted('a.test'), ...second, ...marks }, ['8080:80']), api }),
  ).toBe('');
});

test('a stored service with a bypass can scale, restart and roll back, but not be deployed', async () => {
  const client = server.local();
  const params = { service: 'old' };
  const ports = [{ protocol: 'tcp', targetPort: 80, publishedPort: 8090, publishMode: 'ingress' } as const];
  const spec = {
    name: 'old',
    task: { container: { image: 'app' } },
    mode: { type: 'replicated', replicas: 1 },
    endpoint: { ports },
  } as const;
  const { item } = await client.call('createService', { body: spec });
  cluster.commit((tx) =>
    tx.patch('service', item.id, {
      hasSafeDefaults: undefined,
      spec: { ...spec, labels: restricted('old.test') },
    }),
  );
  expect(cluster.first.view((tx) => deferredDefaultsOf(tx, tx.get('service', item.id)!))).toContain('bypass');

  await client.call('patchService', { params, body: { mode: { replicas: 2 } } });
  await client.call('restartService', { params });
  const { item: restored } = await client.call('rollbackService', { params, body: { previous: true } });
  expect(restored.spec.endpoint?.ports).toEqual(ports);
  await expect(client.call('patchService', { params, body: { labels: { a: 'b' } } })).rejects.toThrow(
    'skep.public-ports=80',
  );
  await client.call('patchService', { params, body: { labels: { 'skep.public-ports': '80' } } });
});

test('without port readiness, a route keeps the only published port, with a warning', async () => {
  setPortReadiness(false);
  expect(await problemsOf({ web: service(open('a.test'), ['2200:22']) })).toMatch('22, which is usually SSH');
  setPortReadiness(true);
});

test('a published port bypasses forward-auth, but its sign-in pages do not', async () => {
  const labels = {
    ...open('a.test'),
    'skep.domain.forward-auth': 'a.test/oauth2',
    'skep.domain.forward-auth-path': '/oauth2/auth',
  };
  expect(
    await problemsOf({ auth: service(open('a.test/oauth2')), web: service(labels, ['8080:80']) }),
  ).toMatch(/^[^\n]+8080:80 bypasses forward-auth[^\n]+$/);
});
