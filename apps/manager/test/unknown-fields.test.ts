import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const CHANNEL = '/cluster/notification-channels/ops';
const destination = { type: 'webhook', format: 'slack', url: 'https://chat.example/hook' };
const channel = { destination, minSeverity: 'error', language: 'en' };
const frequency = { type: 'interval', intervalMs: 3_600_000 };
const schedule = { destination: { type: 'folder', path: '/backups' }, frequency, retention: { last: 1 } };

let server: TestApiServer;

beforeAll(async () => {
  server = await TestApiServer.start(new FakeCluster().first);
});

afterAll(() => server.stop());

test.each([
  ['deployerRights', 'PATCH', '/cluster', { deployerRights: ['host.paths'] }],
  ['least', 'PUT', CHANNEL, { ...channel, least: 'info' }],
  ['place', 'PUT', CHANNEL, { ...channel, place: destination }],
  ['destination.form', 'PUT', CHANNEL, { ...channel, destination: { ...destination, form: 'json' } }],
  ['destination.signWith', 'PUT', CHANNEL, { ...channel, destination: { ...destination, signWith: 'key' } }],
  ['timing', 'PUT', '/cluster/backup-schedule', { ...schedule, timing: frequency }],
  ['keep', 'PUT', '/cluster/backup-schedule', { ...schedule, keep: { last: 2 } }],
  ['place', 'PUT', '/cluster/backup-schedule', { ...schedule, place: schedule.destination }],
  [
    'frequency.everyMs',
    'PUT',
    '/cluster/backup-schedule',
    { ...schedule, frequency: { ...frequency, everyMs: 1 } },
  ],
  ['everyMs', 'PATCH', '/stacks/shop/git', { everyMs: 60_000 }],
  ['everyMs', 'PUT', '/stacks/shop/git', { address: 'https://git.example/shop.git', everyMs: 60_000 }],
] as const)('rejects the unknown field %s in %s %s', async (path, method, route, body) => {
  const response = await server.request(method, `/api/v1${route}`, { headers: await server.bearer(), body });
  expect(response).toMatchObject({ status: 400, json: { errors: [{ path, code: 'unknown_key' }] } });
});
