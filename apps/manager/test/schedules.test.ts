import { afterAll, beforeAll, expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(1);
let server: TestApiServer;

const jobSpec = (name: string, labels: Record<string, string>): ServiceSpec => ({
  name,
  labels,
  task: { container: { image: 'alpine:3.20' } },
  mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
});

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
});

afterAll(() => server.stop());

test('operators run, cancel, suspend and resume a schedule, which is audited, and viewers only read it', async () => {
  const params = { service: 'report' };
  await server.local().call('createService', { body: jobSpec('report', { 'skep.schedule': '0 0 29 2 *' }) });
  const viewer = server.client(await server.bearer('viewer'));
  const operator = server.client(await server.bearer('operator'));
  await expect(viewer.call('runSchedule', { params })).rejects.toMatchObject({ code: 'permission_denied' });
  expect((await operator.call('suspendSchedule', { params })).item.nextTicksMs).toEqual([]);
  expect((await operator.call('runSchedule', { params })).item.runs).toMatchObject([
    { number: 1, trigger: 'manual' },
  ]);
  await expect(viewer.call('cancelSchedule', { params })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(operator.call('cancelSchedule', { params, query: { run: 2 } })).rejects.toThrow(
    'no run 2 in progress',
  );
  expect((await operator.call('cancelSchedule', { params })).item.runs).toMatchObject([
    { state: 'cancelled' },
  ]);
  await operator.call('resumeSchedule', { params });
  expect((await viewer.call('getSchedule', { params })).nextTicksMs).toHaveLength(5);
  const actions = cluster.first
    .historyAfter(0)
    .flatMap(({ record }) => (record.type === 'audit' ? record.action : []));
  expect([...new Set(actions.slice(-6))]).toEqual([
    'schedule.suspend',
    'schedule.run',
    'schedule.cancel',
    'schedule.resume',
  ]);
});

test('an invalid schedule is rejected with its field, and a job without one names the remedy', async () => {
  const api = server.local();
  await expect(
    api.call('createService', { body: jobSpec('once', { 'skep.schedule.timeout': '1h' }) }),
  ).rejects.toMatchObject({
    code: 'invalid_argument',
    fields: [{ path: 'labels.skep.schedule.timeout' }],
  });
  await api.call('createService', { body: jobSpec('once', {}) });
  await expect(api.call('runSchedule', { params: { service: 'once' } })).rejects.toThrow(
    '--schedule CRON once',
  );
});

test('rejects a schedule with two time zones', async () => {
  const body = jobSpec('zones', {
    'skep.schedule': 'CRON_TZ=Asia/Tokyo @daily',
    'skep.schedule.timezone': 'UTC',
  });
  await expect(server.local().call('createService', { body })).rejects.toThrow('Asia/Tokyo and UTC');
});
