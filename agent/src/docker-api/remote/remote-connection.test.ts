import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { MASKED_VALUE, permissionsOf, type DockerAccessRequest, type DockerGrant } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { Role } from '@skep/model';

import { ActiveBuilds } from '../buildkit/active-builds.ts';
import type { Exchange } from '../http/exchange.ts';
import { route } from '../http/router.ts';
import { apiRoutes } from '../server.ts';
import { unservedRoutes } from '../support/enforce.ts';
import { Harness } from '../testing/harness.ts';
import { RemoteConnection } from './remote-connection.ts';
import { ROUTE_ACCESS } from './route-access.ts';

let harness: Harness;

beforeAll(async () => {
  harness = await Harness.start();
});

afterAll(() => harness.stop());

const endpointOf = ({ method, path }: { method: string; path: string }): string => `${method} ${path}`;
const grantOf = (role: Role): DockerGrant => ({
  role,
  permissions: permissionsOf(role),
  isMasked: role === 'viewer',
});

const exchange = {
  request: { method: 'POST' },
  path: '/build',
  query: new URLSearchParams({ t: 'shop/web:1', buildargs: '{"KEY":"hunter2"}' }),
  signal: new AbortController().signal,
} as Exchange;

function connect(authorize: (request: DockerAccessRequest) => DockerGrant): RemoteConnection {
  return new RemoteConnection(
    {
      authorize: (_peer, request) => Promise.resolve().then(() => authorize(request)),
      swarmOf: () => harness.swarm,
    },
    { sha256: '', address: '' },
  );
}

function allowedTo(role: Role): string[] {
  const held = new Set<string>(['signed-in', ...permissionsOf(role)]);
  return [...ROUTE_ACCESS].filter(([, { access }]) => held.has(access)).map(([endpoint]) => endpoint);
}

test('every served route has a permission, and every permission has a route', () => {
  const unserved = new Set(unservedRoutes().map(endpointOf));
  const served = apiRoutes(harness.context, new ActiveBuilds(harness.context)).map(endpointOf);
  expect([...ROUTE_ACCESS.keys()].toSorted()).toEqual(served.filter((one) => !unserved.has(one)).toSorted());
});

test('a viewer only reads, and a deployer changes only cluster objects', () => {
  const isCluster = (endpoint: string): boolean =>
    /^\w+ \/(?:services|tasks|secrets|configs|networks\/create|networks\/\{id\}$)/.test(endpoint);
  expect(allowedTo('viewer').filter((endpoint) => !endpoint.startsWith('GET '))).toEqual([]);
  expect(
    allowedTo('deployer')
      .filter((endpoint) => !isCluster(endpoint))
      .toSorted(),
  ).toEqual([
    'GET /_ping',
    'GET /containers/json',
    'GET /containers/{name}/stats',
    'GET /events',
    'GET /images/json',
    'GET /info',
    'GET /networks',
    'GET /networks/',
    'GET /nodes',
    'GET /nodes/{id}',
    'GET /plugins',
    'GET /version',
  ]);
});

test('no handler runs when the manager denies the request, or when the route is not listed', async () => {
  const handle = vi.fn();
  const denying = connect(() => {
    throw new SwarmError('permission_denied', 'denied');
  });
  const routes = [
    ...denying.restrict(harness.context, (context) =>
      apiRoutes(context, new ActiveBuilds(context)).map((one) => ({ ...one, handle })),
    ),
    ...connect(() => grantOf('admin')).restrict(harness.context, () => [route('GET /new', handle)]),
  ];
  for (const restricted of routes) {
    await expect(restricted.handle(exchange)).rejects.toMatchObject({ code: 'permission_denied' });
  }
  expect(handle).not.toHaveBeenCalled();
});

test('the audit entry names the object, and omits other parameters', async () => {
  const authorize = vi.fn(() => grantOf('admin'));
  const [build] = connect(authorize).restrict(harness.context, () => [route('POST /build', vi.fn())]);
  await build?.handle(exchange);
  expect(authorize).toHaveBeenCalledWith({
    access: 'admin',
    audit: 'all',
    request: 'POST /build?t=shop/web:1',
  });
});

test('a connection closes after any change of its grant', async () => {
  const connection = connect(() => grantOf('admin'));
  await connection.requireAdmin('');
  expect([grantOf('admin'), grantOf('viewer'), undefined].map((grant) => connection.recheck(grant))).toEqual([
    true,
    false,
    false,
  ]);
});

test('a revoked certificate cannot keep a connection that was never admitted', () => {
  const connection = connect(() => grantOf('viewer'));
  const checks = Array.from({ length: 10 }, () => connection.recheck(undefined));
  expect([checks[0], checks.at(-1)]).toEqual([true, false]);
});

test.each([
  ['viewer', 'exec_start', MASKED_VALUE],
  ['deployer', 'exec_start', 'dump -p secret'],
  ['admin', 'exec_start: login secret', 'dump -p secret'],
] as const)('events hide from the role %s what the REST API hides', async (role, action, hook) => {
  const connection = connect(() => grantOf(role));
  await connection.requireAdmin('');
  const labels = { 'skep.backup.before': 'dump -p secret' };
  const event = {
    kind: 'container',
    action: 'exec_start: login secret',
    actorId: '',
    timeMs: 1,
    timeNano: 1n,
  } as const;
  const expected = { 'skep.backup.before': hook };
  expect(await connection.visibleEvent({ ...event, labels, attributes: labels })).toEqual({
    ...event,
    action,
    labels: expected,
    attributes: expected,
  });
});
