import { STACK_LABEL, START_AFTER_LABEL, type ServiceSpec } from '@skep/model';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { runNow, suspendSchedule } from '@skep/orchestrator/features/schedules/schedule';
import { restartService, scaleService, updateService } from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { expect, test } from 'vitest';

import { serviceSummary } from '../../consensus/state/service-summary.ts';
import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from './testing/mini-cluster.ts';

const JOB = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
const after = (text: string) => ({ labels: { [START_AFTER_LABEL]: text } });

function add(cluster: MiniCluster, name: string, more: Partial<ServiceSpec> = {}): string {
  return deploy(cluster, { ...aSpec(name, 2), ...more, labels: { [STACK_LABEL]: 'shop', ...more.labels } });
}

function stop(cluster: MiniCluster): void {
  cluster.run((tx) => stopStack(tx, 'shop', 'ada'));
  cluster.pass(10_000);
}

function start(cluster: MiniCluster): void {
  cluster.run((tx) => startStack(tx, 'shop'));
  cluster.pass(10_000);
}

const serviceOf = (cluster: MiniCluster, id: string) => cluster.store.view().get('service', id)!;

test('keeps the order across a completed job, which does not run again', () => {
  const cluster = setUp();
  cluster.images.set('once', { endsAs: 'complete', runsMs: 100 });
  const db = add(cluster, 'db');
  const migrate = add(cluster, 'migrate', {
    ...after('db:healthy'),
    mode: JOB,
    task: { container: { image: 'once' } },
  });
  const web = add(cluster, 'web', after('migrate:completed'));
  cluster.until(() => cluster.running(web).length === 2);
  const isWanted = (id: string) => cluster.tasks(id).some(({ desiredState }) => desiredState === 'running');
  let isOutOfOrder = false;
  cluster.check = () => {
    isOutOfOrder ||= cluster.running(web).length > 0 && !isWanted(db);
    isOutOfOrder ||= isWanted(web) && cluster.running(db).length === 0;
  };
  stop(cluster);
  expect([...cluster.running(db), ...cluster.running(web)]).toEqual([]);
  const { state } = serviceSummary(cluster.store.view(), serviceOf(cluster, web), cluster.nowMs);
  expect(state).toMatchObject({ family: 'off', label: 'service.stopped' });
  start(cluster);
  expect([db, web].map((id) => cluster.running(id).length)).toEqual([2, 2]);
  expect(cluster.store.view().tasksByService(migrate)).toHaveLength(1);
  expect(isOutOfOrder).toBe(false);
});

test.each<[string, Partial<ServiceSpec>, number]>([
  ['a global service', { mode: { type: 'global' } }, 3],
  ['an unfinished job', { mode: JOB }, 1],
  ['an unfinished global job', { mode: { type: 'global-job' } }, 3],
  [
    'a service with ports',
    { endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] } },
    2,
  ],
])('brings back %s, even without a restart policy', (_title, more, count) => {
  const cluster = setUp();
  const id = add(cluster, 'app', {
    ...more,
    task: { container: { image: 'app' }, restart: { condition: 'none' } },
  });
  cluster.until(() => cluster.running(id).length === count);
  const { spec, specVersion, endpoint } = serviceOf(cluster, id);
  stop(cluster);
  expect(cluster.running(id)).toEqual([]);
  start(cluster);
  expect(cluster.running(id)).toHaveLength(count);
  expect(serviceOf(cluster, id)).toMatchObject({ spec, specVersion, endpoint });
});

test('stores changes and new services without starting them', () => {
  const cluster = setUp();
  const web = add(cluster, 'web');
  cluster.until(() => cluster.running(web).length === 2);
  stop(cluster);
  cluster.run((tx) => scaleService(tx, { service: web, replicas: 3 }));
  cluster.run((tx) => restartService(tx, { service: web }));
  const added = add(cluster, 'added');
  cluster.pass(10_000);
  expect([web, added].map((id) => cluster.running(id).length)).toEqual([0, 0]);
  expect(() => cluster.run((tx) => updateService(tx, { service: web, spec: aSpec('web', 2) }))).toThrow(
    'shop is stopped',
  );
  start(cluster);
  expect([web, added].map((id) => cluster.running(id).length)).toEqual([3, 2]);
  expect(serviceOf(cluster, web).updateStatus?.state).toBe('completed');
});

test('cancels the run of a scheduled job, and misses no tick', () => {
  const cluster = setUp();
  const id = add(cluster, 'cron', { mode: JOB, labels: { [SCHEDULE_LABELS.cron]: '*/5 * * * * *' } });
  cluster.until(() => cluster.running(id).length === 1);
  stop(cluster);
  cluster.pass(600_000);
  expect(serviceOf(cluster, id).schedule).toMatchObject({ runCount: 1, runs: [{ state: 'cancelled' }] });
  expect(() => cluster.run((tx) => runNow(tx, serviceOf(cluster, id), 'ada'))).toThrow('shop is stopped');
  start(cluster);
  expect(cluster.running(id)).toHaveLength(1);
  expect(serviceOf(cluster, id).schedule?.failure).toBeUndefined();
});

test('stops services that depend on each other', () => {
  const cluster = setUp();
  const a = add(cluster, 'a', after('b:started'));
  cluster.until(() => cluster.running(a).length === 2);
  const b = add(cluster, 'b', after('a:started'));
  cluster.until(() => cluster.running(b).length === 2);
  stop(cluster);
  expect([...cluster.running(a), ...cluster.running(b)]).toEqual([]);
});

test('keeps a schedule suspended', () => {
  const cluster = setUp();
  const id = add(cluster, 'cron', { mode: JOB, labels: { [SCHEDULE_LABELS.cron]: '* * * * * *' } });
  cluster.run((tx) => suspendSchedule(tx, serviceOf(cluster, id), 'ada'));
  stop(cluster);
  start(cluster);
  expect(serviceOf(cluster, id).schedule).toMatchObject({ runCount: 0, suspended: { by: 'ada' } });
});

test('keeps the dependency order across batches', () => {
  const cluster = setUp();
  const db = add(cluster, 'db');
  const mode = { type: 'replicated', replicas: 0 } as const;
  Array.from({ length: 100 }, (_, index) =>
    add(cluster, `s${String(index)}`, { mode, ...after('db:started') }),
  );
  expect(cluster.run((tx) => stopStack(tx, 'shop', 'ada')).hasMore).toBe(true);
  cluster.pass(1000);
  expect(cluster.running(db)).toHaveLength(2);
  expect(cluster.run((tx) => stopStack(tx, 'shop', 'ada'))).toEqual({ changed: ['db'], hasMore: false });
  const first = cluster.run((tx) => startStack(tx, 'shop'));
  expect([first.changed[0], first.hasMore]).toEqual(['db', true]);
  expect(cluster.run((tx) => startStack(tx, 'shop')).changed).toHaveLength(1);
});

test('a job runs again only when its interrupted task has stopped', () => {
  const cluster = setUp();
  const id = add(cluster, 'migrate', { mode: JOB });
  cluster.until(() => cluster.running(id).length === 1);
  const { nodeId = '' } = cluster.running(id)[0]!;
  // The node is slow to report the stop, and the next task goes to another one.
  cluster.killNode(nodeId, 600_000);
  cluster.patchNode(nodeId, { availability: 'pause' });
  stop(cluster);
  start(cluster);
  expect(cluster.running(id)).toEqual([]);
  cluster.reviveNode(nodeId);
  cluster.until(() => cluster.running(id).length === 1, 1000);
});
