import { afterEach, beforeEach, expect, test } from 'vitest';

import type { TaskUsage } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { Harness } from '../testing/harness.ts';
import { findRemoteStats } from './remote-stats.ts';

const ID = 'task1'.padEnd(25, '0');
const GIB = 2 ** 30;
const task: TaskUsage = {
  id: ID,
  name: 'web.1',
  serviceId: 's',
  serviceName: 'web',
  nodeId: 'n2',
  nodeName: 'host-2',
  cpuLimit: 4,
  memoryLimitBytes: GIB,
  usage: {
    atMs: 1_700_000_000_000,
    intervalMs: 10_000,
    cpusUsed: 1.5,
    cpuSecondsTotal: 100,
    memoryUsedBytes: GIB / 4,
    receivedBytesTotal: 10,
    sentBytesTotal: 20,
    readBytesTotal: 30,
    writtenBytesTotal: 40,
    pids: 5,
  },
};

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
  harness.swarm.usage = [task];
});

afterEach(async () => {
  await harness.stop();
});

test.each([ID, 'web.1', `web.1.${ID}`])('a manager returns the stats of the remote task %s', async (ref) => {
  await harness.makeManager();
  const { status, json } = await harness.call('GET', `/containers/${ref}/stats?stream=false`);
  expect(status).toBe(200);
  expect(json).toMatchObject({
    name: `/web.1.${ID}`,
    memory_stats: { usage: GIB / 4, limit: GIB },
    pids_stats: { current: 5 },
    networks: { all: { rx_bytes: 10, tx_bytes: 20 } },
  });
  // The docker CLI uses this formula.
  const { cpu_stats: now, precpu_stats: before } = json;
  const share =
    (now.cpu_usage.total_usage - before.cpu_usage.total_usage) /
    (now.system_cpu_usage - before.system_cpu_usage);
  expect(share * now.online_cpus * 100).toBeCloseTo(150);
});

test('returns 404 outside a swarm and for an unknown task', async () => {
  expect((await harness.call('GET', `/containers/${ID}/stats?stream=false`)).status).toBe(404);
  await harness.makeManager();
  expect((await harness.call('GET', '/containers/web.2/stats?stream=false')).status).toBe(404);
});

test('returns 503 instead of zeros for a task without usage data', async () => {
  const { usage: _usage, ...unmeasured } = task;
  harness.swarm.usage = [unmeasured];
  await harness.makeManager();
  const { status, json } = await harness.call('GET', '/containers/web.1/stats?stream=false');
  expect([status, json.message]).toEqual([503, expect.stringContaining('no usage data for')]);
});

test('polls the managers once per reporting interval until the task has ended', async () => {
  await harness.makeManager();
  let nowMs = (task.usage?.atMs ?? 0) + 2_000;
  const stats = await findRemoteStats(harness, 'web.1', () => nowMs);
  harness.swarm.usage = [];
  expect(await stats?.read()).toMatchObject({ pids_stats: { current: 5 } });
  nowMs += 8_000;
  harness.swarm.failure = new SwarmError('unavailable', 'no leader');
  expect(await stats?.read()).toMatchObject({ pids_stats: { current: 5 } });
  harness.swarm.failure = undefined;
  nowMs += 10_000;
  expect(await stats?.read()).toMatchObject({ pids_stats: {}, memory_stats: {} });
});
