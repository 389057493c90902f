import type { Observations } from '@skep/health';
import { setNotified } from '@skep/orchestrator/admin/cluster/notification';
import { expect, test } from 'vitest';

import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';
import { HealthMonitor } from './health-monitor.ts';

function start(replicas: number, node: Observations['usage']['node'] = () => undefined) {
  const cluster = setUp(1);
  const id = deploy(cluster, aSpec('web', replicas));
  cluster.pass(60_000);
  // Only the test changes the state from here on.
  cluster.loops.stop();
  const monitor = new HealthMonitor({
    clock: { nowMs: () => cluster.nowMs, monotonicMs: () => cluster.nowMs },
    timers: cluster,
    view: (fn) => fn(cluster.store.view()),
    observe: () => ({ isLeader: true, usage: { node, task: () => undefined, route: () => undefined } }),
  });
  const findings = (check: string) => monitor.report().findings.filter((each) => each.check === check);
  const failTask = () =>
    cluster.run((tx) =>
      tx.patch('task', tx.tasksByService(id)[0]!.id, {
        status: { state: 'failed', atMs: tx.nowMs, message: '' },
      }),
    );
  const failNode = () => cluster.run((tx) => tx.patch('node', 'n1', { status: { state: 'down', addr: '' } }));
  return { cluster, monitor, findings, failTask, failNode };
}

test.each(['failTask', 'failNode'] as const)('the cached summary of a service does not hide %s', (change) => {
  const fixture = start(1);
  expect(fixture.findings('services')).toEqual([]);
  fixture[change]();
  expect(fixture.findings('services')).toMatchObject([
    { severity: 'error', reason: { code: 'service.down' } },
  ]);
});

test('a large cluster reuses its report while it is idle, and shows a change within a second', () => {
  const { cluster, monitor, findings, failTask } = start(1001);
  const first = monitor.report();
  cluster.nowMs += 9000;
  expect(monitor.report() === first).toBe(true);
  cluster.nowMs += 1000;
  expect(monitor.report() === first).toBe(false);
  failTask();
  cluster.nowMs += 1000;
  expect(findings('services')).toMatchObject([{ reason: { code: 'service.degraded' } }]);
});

test('high CPU usage becomes a finding when it has lasted, and keeps its start time', () => {
  const sample = { figures: { cpus: 1, diskBytes: 2, diskFreeBytes: 1 }, perSecond: { cpuSecondsTotal: 1 } };
  const { cluster, findings } = start(1, () => sample);
  const sinceMs = cluster.nowMs;
  for (; cluster.nowMs < sinceMs + 600_000; cluster.nowMs += 60_000) {
    expect(findings('usage')).toEqual([]);
  }
  expect(findings('usage')).toMatchObject([{ sinceMs, reason: { code: 'usage.cpu' } }]);
});

test('a check that throws is a finding, hides no other, and resolves no alert', () => {
  const { cluster, monitor, findings, failTask } = start(1, () => {
    throw new Error('bug');
  });
  cluster.run((tx) => setNotified(tx, { things: { 'disk:n1': { atMs: 1, severity: 'error' } }, sentMs: [] }));
  failTask();
  expect(findings('usage')).toMatchObject([{ reason: { code: 'check.failed', params: { error: 'bug' } } }]);
  expect(findings('services')).toHaveLength(1);
  expect(monitor.report().unsettled).toContain('disk:n1');
});

test('a port that is not allocated is a finding, although all tasks are healthy', () => {
  const { cluster, findings } = start(1);
  const ports = [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' } as const];
  const { id, spec } = cluster.store.view().byName('service', 'web')!;
  cluster.run((tx) => tx.patch('service', id, { spec: { ...spec, endpoint: { ports } } }));
  cluster.nowMs += 3000;
  expect(findings('services')).toMatchObject([{ reason: { code: 'service.unpublished' } }]);
  cluster.loops.start();
  cluster.pass(60_000);
  expect(findings('services')).toEqual([]);
});

test('the evaluation of a very large cluster pauses, and reports the state at its start', async () => {
  const { cluster, monitor, failNode } = start(1);
  cluster.changeInBatches((tx) => {
    const task = tx.list('task')[0]!;
    for (let slot = 2; slot <= 3000; slot += 1) {
      tx.create('task', { ...task, id: `t${String(slot)}`, slot });
    }
  });
  const { logIndex } = cluster.store;
  const reports = Promise.all([monitor.reportInSlices(), monitor.reportInSlices()]);
  failNode();
  await cluster.passAsync(0);
  const [first, second] = await reports;
  expect(first === second).toBe(true);
  expect(first.rev).toBe(logIndex);
  expect(first.findings.filter(({ severity }) => severity === 'error')).toEqual([]);
  cluster.nowMs += 1000;
  expect(monitor.report().findings.map(({ reason }) => reason.code)).toContain('node.down');
});
