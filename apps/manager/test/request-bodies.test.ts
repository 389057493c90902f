import { defined } from '@skep/kernel';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { ENDPOINTS, type Endpoint, type Operation } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer, type TestResponse } from './test-api-server.ts';

let server: TestApiServer;
let viewer: Record<string, string>;
let admin: Record<string, string>;

beforeAll(async () => {
  server = await TestApiServer.start(new FakeCluster().first);
  viewer = await server.bearer('viewer');
  admin = await server.bearer('admin');
});

afterAll(async () => {
  await server.stop();
});

const WITH_BODY = (Object.keys(ENDPOINTS) as Operation[]).filter(
  (operation) => ENDPOINTS[operation].method !== 'GET',
);

const send = (operation: Operation, raw: string, headers?: Record<string, string>): Promise<TestResponse> => {
  const { method, path }: Endpoint = ENDPOINTS[operation];
  return server.request(
    method,
    `/api/v1${path.replace(/:\w+/g, 'x')}`,
    defined({
      raw,
      headers,
    }),
  );
};

test.each(WITH_BODY)('%s reads at most 16 KiB of an unauthenticated body', async (operation) => {
  // The body is invalid JSON, so parsing it would give a different error.
  const response = await send(operation, `{${'x'.repeat(17 * 1024)}`);
  const isPublic = ENDPOINTS[operation].access === 'public';
  expect([response.status, server.problem(response).code]).toEqual(
    isPublic ? [413, 'too_large'] : [401, 'unauthenticated'],
  );
});

test('checks permissions before it reads the body', async () => {
  for (const raw of [`"${'x'.repeat(100_000)}"`, '{oops', '{}']) {
    const response = await send('createService', raw, viewer);
    expect([response.status, server.problem(response).code]).toEqual([403, 'permission_denied']);
  }
});

test.each<[string, string]>([
  ['lists', '['.repeat(100_000) + ']'.repeat(100_000)],
  ['open lists', '['.repeat(100_000)],
  ['objects', '{"a":'.repeat(50_000) + '1' + '}'.repeat(50_000)],
  ['lists in a field', `{"name":${'['.repeat(100)}${']'.repeat(100)}}`],
])('rejects deeply nested %s and states the limit', async (_name, raw) => {
  for (const operation of ['createService', 'createPlan', 'patchService'] as const) {
    const response = await send(operation, raw, admin);
    expect([response.status, server.problem(response).detail]).toEqual([
      400,
      'the request body is nested too deeply; the limit is 64 levels',
    ]);
  }
});

test('brackets in strings do not count as nesting', async () => {
  const response = await send(
    'createConfig',
    JSON.stringify({ name: 'a', data: '[{"\\'.repeat(500) }),
    admin,
  );
  expect(server.problem(response).errors).toMatchObject([{ path: 'data' }]);
});

test('limits field errors to 100 and values to 50000', async () => {
  const keys = Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`k${String(index)}`, 1]));
  const response = await send('createService', JSON.stringify(keys), admin);
  expect(response.status).toBe(400);
  expect(server.problem(response).errors).toHaveLength(100);
  expect(response.text.length).toBeLessThan(20_000);
  const many = await send('createService', `{"labels":[${'1,'.repeat(60_000)}1]}`, admin);
  expect(server.problem(many).detail).toMatch(/60001 values; the limit is 50000/);
});

test('rejects a long list of invalid values with a field error', async () => {
  const response = await send('createService', `{"labels":{},"mode":[${'1,'.repeat(40_000)}1]}`, admin);
  expect(response.status).toBe(400);
  expect(server.problem(response).errors?.map(({ path }) => path)).toContain('mode');
});
