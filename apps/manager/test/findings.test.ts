import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';

import { STACK_LABEL } from '@skep/model';

import { ManagerReports } from '../src/health/manager-reports.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(3);
const second = cluster.managers[1]!;
let leader: TestApiServer;
let follower: TestApiServer;

const list = (query = {}) => follower.local().call('listFindings', { query });
const codes = async (query = {}) => (await list(query)).items.map(({ code }) => code);

beforeAll(async () => {
  for (const { nodeId, raftId } of cluster.managers) {
    const manager = { raftId, addr: '', reachability: 'reachable', isLeader: raftId === 1 } as const;
    cluster.commit((tx) => tx.patch('node', nodeId, { manager }));
  }
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(second);
  const spec = { name: 'web', labels: { [STACK_LABEL]: 'shop' }, task: { container: { image: 'web' } } };
  const redeploy = { watchError: { message: 'unauthorized', sinceMs: 5 } };
  cluster.commit((tx) =>
    tx.create('service', {
      id: 's',
      specVersion: 1,
      hasSafeDefaults: true,
      spec: { ...spec, mode: { type: 'replicated', replicas: 0 } },
      redeploy,
    }),
  );
});

afterEach(() => {
  vi.restoreAllMocks();
  cluster.elect(cluster.first);
});

afterAll(async () => {
  await follower.stop();
  await leader.stop();
});

test('a finding has a subject, a start time, evidence and a remedy, and can be selected', async () => {
  expect((await list({ stack: 'shop' })).items).toMatchObject([
    {
      subject: { kind: 'service', name: 'web' },
      severity: 'warning',
      sinceMs: 5,
      evidence: [{ code: 'service.watchFailing', params: { error: 'unauthorized' } }],
      next: expect.stringMatching(/\w/) as string,
    },
  ]);
  expect(await codes({ kind: 'service', subject: 's' })).toEqual(['service.watchFailing']);
  expect(await codes({ kind: 'node', subject: 'web' })).toEqual([]);
  await expect(list({ kind: 'pod' })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('the leader shows the problems of a follower, and a manager without a report as unknown', async () => {
  vi.spyOn(second, 'dutyFailures').mockReturnValue([{ name: 'UsageReplicator', error: 'bug', sinceMs: 1 }]);
  const ofFollower = () => codes({ subject: second.nodeId });
  await expect.poll(ofFollower, { timeout: 20_000 }).toContain('manager.controller');
  expect(await ofFollower()).not.toContain('manager.unchecked');
  expect(await codes({ subject: cluster.managers[2]!.nodeId })).toContain('manager.unchecked');
  vi.restoreAllMocks();
  await expect.poll(ofFollower, { timeout: 20_000 }).not.toContain('manager.controller');
  expect((await list()).checks).toContainEqual({ name: 'controllers', status: 'unknown', checked: 2 });
});

test('the report of a manager that was disconnected is not used again, because it may have restarted', async () => {
  const ofFollower = () => codes({ subject: second.nodeId });
  await expect.poll(ofFollower, { timeout: 20_000 }).not.toContain('manager.unchecked');
  const receive = vi.spyOn(ManagerReports.prototype, 'receive').mockReturnValue();
  const status = cluster.first.status();
  const managers = status.managers.map((each) => ({ ...each, isConnected: each.nodeId !== second.nodeId }));
  const disconnected = vi.spyOn(cluster.first, 'status').mockReturnValue({ ...status, managers });
  await list();
  disconnected.mockRestore();
  expect(await ofFollower()).toContain('manager.unchecked');
  receive.mockRestore();
  await expect.poll(ofFollower, { timeout: 20_000 }).not.toContain('manager.unchecked');
}, 60_000);

test('only another manager can send a report', async () => {
  expect((await leader.request('POST', '/internal/v1/manager-report')).status).toBe(404);
});

test('a follower of an older leader responds with what it knows', async () => {
  vi.spyOn(second, 'forward').mockResolvedValue({ status: 404, headers: {}, body: new Uint8Array() });
  expect(await codes()).toEqual(expect.arrayContaining(['backup.unscheduled', 'cluster.notLeader']));
  // It knows neither traffic nor usage, so an object without a finding is not known to be healthy.
  const { isPartial, checks } = await list();
  expect(isPartial).toBe(true);
  expect(checks.find(({ name }) => name === 'domains')?.status).toBe('unknown');
});

test('without a leader, the findings are frozen and no check is ok', async () => {
  cluster.elect(undefined);
  const { items, checks, isFrozen } = await list();
  expect([isFrozen, items[0]?.code]).toEqual([true, 'cluster.quorum']);
  expect(checks.filter(({ status }) => status === 'ok')).toEqual([]);
});
