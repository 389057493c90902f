import { START_AFTER_LABEL, type JobRun, type Service, type ServiceSpec } from '@skep/model';
import { isBusy } from '@skep/orchestrator/features/redeploy/redeploy';
import {
  cancelRun,
  describeSchedule,
  resumeSchedule,
  runNow,
  suspendSchedule,
} from '@skep/orchestrator/features/schedules/schedule';
import {
  removeService,
  restartService,
  rollbackService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { deployService } from '@skep/orchestrator/features/stacks/stack-service';
import type { WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import { serviceSummary } from '../../consensus/state/service-summary.ts';
import { conditionsOf } from '../../features/notifications/testing/conditions-of.ts';
import { deploy, setUp } from './testing/cluster-helpers.ts';
import { headlineOf } from './testing/headline.ts';
import { aSpec } from './testing/mini-cluster.ts';

const MINUTE_MS = 60_000;

function jobSpec(
  image: string,
  settings: Record<string, string> = {},
  changes: Partial<ServiceSpec> = {},
): ServiceSpec {
  const labels = Object.entries(settings).map(([key, value]) => [`skep.schedule.${key}`, value] as const);
  return {
    name: 'job',
    task: { container: { image } },
    mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    ...changes,
    labels: { 'skep.schedule': '* * * * *', ...Object.fromEntries(labels), ...changes.labels },
  };
}

/** Creates a job 30 s before a full minute. The image `good:1` runs forever. */
function setUpJob(spec: ServiceSpec) {
  const cluster = setUp(2);
  cluster.images.set('quick', { endsAs: 'complete', runsMs: 1000 });
  cluster.images.set('slow', { endsAs: 'complete', runsMs: 150_000 });
  cluster.images.set('broken', { endsAs: 'failed', runsMs: 100 });
  cluster.pass(50_000);
  const id = deploy(cluster, spec);
  const view = () => cluster.store.view();
  const service = (): Service => view().get('service', id) as Service;
  const summary = () => serviceSummary(view(), service(), cluster.nowMs);
  const runs = (): JobRun[] => describeSchedule(view(), service()).runs.toReversed();
  return {
    cluster,
    id,
    service,
    runs,
    states: () => runs().map(({ state }) => state),
    summary,
    label: () => summary().state.label,
    tasks: () => view().tasksByService(id),
    operate: (change: (tx: WriteTx, job: Service, by: string) => unknown) =>
      cluster.run((tx) => change(tx, service(), 'user:ada')),
    update: (next: ServiceSpec) => cluster.run((tx) => updateService(tx, { service: id, spec: next })),
    /** Moves the wall clock while there is no leader. */
    jump: (deltaMs: number) => {
      cluster.loops.stop();
      cluster.nowMs += deltaMs;
      cluster.loops.start();
    },
    alerts: () =>
      conditionsOf(view(), cluster.nowMs)
        .conditions
        // Earlier failures count as reported.
        .filter(
          ({ kind, key, finding }) =>
            kind === 'service' && (finding !== undefined || key.startsWith('news:')),
        )
        .map(({ reason }) => reason.code),
  };
}

describe('ticks', () => {
  test('each starts one run, and the history is bounded and removed with the job', () => {
    const job = setUpJob(jobSpec('quick'));
    job.cluster.pass(29_000);
    expect([job.tasks(), job.label()]).toEqual([[], 'service.scheduled']);
    job.cluster.pass(30 * MINUTE_MS);
    expect(job.runs().map(({ number }) => number)).toEqual(
      Array.from({ length: 20 }, (_, index) => 11 + index),
    );
    expect(
      job
        .runs()
        .filter(
          (run) => run.state !== 'succeeded' || run.startedAtMs !== run.tickMs || run.tasks?.length !== 1,
        ),
    ).toEqual([]);
    expect([job.cluster.store.view().list('jobRun').length, job.service().schedule?.runs.length]).toEqual([
      20, 1,
    ]);
    expect(job.summary()).toMatchObject({ healthy: 1, desired: 1 });
    job.cluster.run((tx) => removeService(tx, job.id));
    job.cluster.pass(5000);
    expect([job.cluster.store.view().list('jobRun'), job.service()]).toEqual([[], undefined]);
  });

  test('no task is created for a tick whose entry is rejected', () => {
    const job = setUpJob(jobSpec('quick'));
    job.cluster.pass(30_002);
    job.operate(suspendSchedule);
    job.cluster.pass(5000);
    expect([job.tasks(), job.runs()]).toEqual([[], []]);
  });

  test('after an outage only the last runs, and the others raise an alert', () => {
    const job = setUpJob(jobSpec('quick'));
    const firstMs = job.cluster.nowMs + 30_000;
    job.jump(10 * MINUTE_MS);
    job.cluster.pass(5000);
    expect(job.runs()).toMatchObject([
      { state: 'missed', tickMs: firstMs, lastTickMs: firstMs + 8 * MINUTE_MS },
      { state: 'succeeded', tickMs: firstMs + 9 * MINUTE_MS },
    ]);
    expect([job.label(), job.alerts()]).toEqual(['service.scheduled', ['service.runMissed']]);
  });

  test('one that is past its deadline is missed', () => {
    const job = setUpJob(jobSpec('quick', { deadline: '10s' }));
    job.jump(45_000);
    job.cluster.pass(5000);
    expect([job.states(), job.tasks(), job.label(), job.alerts()]).toEqual([
      ['missed'],
      [],
      'service.runMissed',
      ['service.runMissed'],
    ]);
  });

  test('a forward jump of the clock is noticed within a minute', () => {
    const job = setUpJob(jobSpec('quick', {}, { labels: { 'skep.schedule': '@daily' } }));
    job.cluster.pass(1000);
    job.cluster.jumpClock(24 * 60 * MINUTE_MS);
    job.cluster.pass(MINUTE_MS + 5000);
    expect(job.states()).toEqual(['succeeded']);
  });

  test('none runs again after the clock is set back, and a long stall is reported', () => {
    const job = setUpJob(jobSpec('quick'));
    job.cluster.pass(2 * MINUTE_MS);
    job.jump(-15 * MINUTE_MS);
    job.update(jobSpec('quick', { timezone: 'Europe/Paris' }));
    job.cluster.pass(MINUTE_MS);
    expect([job.runs().length, job.alerts()]).toEqual([2, ['service.clockBehind']]);
    job.operate(resumeSchedule);
    job.cluster.pass(MINUTE_MS);
    expect([job.runs().length, job.alerts()]).toEqual([3, []]);
  });

  test('the schedule continues after a clock that was days ahead is corrected', () => {
    const job = setUpJob(jobSpec('quick'));
    const runCount = (): number => job.cluster.store.view().list('service')[0]!.schedule!.runCount;
    job.jump(3000 * MINUTE_MS);
    job.cluster.pass(3 * MINUTE_MS);
    job.jump(-3000 * MINUTE_MS);
    const before = runCount();
    job.cluster.pass(3 * MINUTE_MS);
    expect(runCount()).toBeGreaterThanOrEqual(before + 2);
    expect(job.alerts()).toEqual([]);
  });
});

describe('concurrency', () => {
  test('forbid skips ticks and reports the run that blocks them', () => {
    const job = setUpJob(jobSpec('slow'));
    job.cluster.pass(160_000);
    expect([job.states(), job.alerts()]).toEqual([['running', 'skipped'], ['service.runOverdue']]);
    expect(() => job.operate(runNow)).toThrow('run 1 is still in progress');
    job.cluster.pass(MINUTE_MS);
    expect(job.states()).toEqual(['succeeded', 'skipped', 'running']);
    expect(job.runs()[1]?.lastTickMs).toBe((job.runs()[1]?.tickMs ?? 0) + MINUTE_MS);
  });

  test('replace stops the old run before the new one starts', () => {
    const job = setUpJob(jobSpec('good:1', { concurrency: 'replace' }));
    job.cluster.check = () =>
      expect(job.tasks().filter(({ status }) => status.state === 'running').length).toBeLessThan(2);
    job.cluster.pass(3 * MINUTE_MS);
    expect([job.states(), job.cluster.running(job.id).length]).toEqual([
      ['replaced', 'replaced', 'running'],
      1,
    ]);
  });

  test('allow overlaps up to ten runs', () => {
    const job = setUpJob(jobSpec('good:1', { concurrency: 'allow' }));
    job.cluster.pass(12 * MINUTE_MS);
    expect([job.cluster.running(job.id).length, job.states().at(-1)]).toEqual([10, 'skipped']);
  });

  test('allow keeps the completed tasks of a run that later runs have overtaken', () => {
    const mode = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 4 } as const;
    const job = setUpJob(jobSpec('slow', { concurrency: 'allow' }, { mode }));
    job.cluster.pass(11 * MINUTE_MS);
    expect(job.runs()[0]).toMatchObject({ state: 'succeeded', taskCount: 4 });
  });
});

test('a job with 0 replicas runs one task', () => {
  const mode = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 0 } as const;
  const job = setUpJob(jobSpec('quick', {}, { mode }));
  job.cluster.pass(30_500);
  expect(job.summary()).toMatchObject({ healthy: 0, desired: 1 });
  job.cluster.pass(5000);
  job.update(jobSpec('broken', {}, { mode }));
  job.cluster.pass(80_000);
  expect(job.runs()).toMatchObject([{ state: 'succeeded', taskCount: 1 }, { state: 'failed' }]);
});

test('a cancel stops one run or all, and the schedule continues', () => {
  const job = setUpJob(jobSpec('good:1', { concurrency: 'allow' }));
  job.cluster.pass(3 * MINUTE_MS);
  job.operate((tx, service) => cancelRun(tx, service, 2));
  job.cluster.pass(5000);
  expect(new Set(job.cluster.running(job.id).map(({ jobIteration }) => jobIteration))).toEqual(
    new Set([1, 3]),
  );
  job.operate((tx, service) => cancelRun(tx, service));
  job.cluster.pass(5000);
  expect([job.cluster.running(job.id), job.label()]).toEqual([[], 'service.scheduled']);
  job.cluster.pass(30_000);
  expect(job.states()).toEqual(['cancelled', 'cancelled', 'cancelled', 'running']);
});

describe('failures', () => {
  test('a run fails after three retries, and the alert holds until a run succeeds', () => {
    const job = setUpJob(jobSpec('broken'));
    job.cluster.pass(MINUTE_MS);
    expect(job.runs()).toMatchObject([{ state: 'failed', taskCount: 4, error: 'task: non-zero exit (1)' }]);
    expect(headlineOf(job.cluster, job.id)).toMatch(/^Run 1 of job failed.* exited with code 1/);
    job.update(jobSpec('quick'));
    job.cluster.pass(30_500);
    expect(headlineOf(job.cluster, job.id)).toMatch(/^Run 1 of job failed.* exited with code 1/);
    expect([job.states(), job.alerts()]).toEqual([['failed', 'running'], ['service.runFailed']]);
    job.cluster.pass(5000);
    expect(job.alerts()).toEqual([]);
  });

  test('a timeout stops the tasks', () => {
    const job = setUpJob(jobSpec('good:1', { timeout: '10s' }));
    job.cluster.pass(41_000);
    expect([job.states(), job.tasks()[0]?.status.state, job.alerts()]).toEqual([
      ['timed-out'],
      'shutdown',
      ['service.runTimedOut'],
    ]);
  });
});

describe('changes', () => {
  test('an update, a restart and a rollback neither start nor stop a run', () => {
    const job = setUpJob(jobSpec('slow'));
    const changeAll = (): void => {
      job.update(withImage(job.service().spec, 'quick'));
      job.cluster.run((tx) => rollbackService(tx, { service: job.id }));
      job.cluster.run((tx) => restartService(tx, { service: job.id }));
      job.cluster.pass(5000);
    };
    changeAll();
    expect(job.tasks()).toEqual([]);
    job.operate(runNow);
    job.operate(suspendSchedule);
    job.cluster.pass(1000);
    changeAll();
    job.cluster.pass(3 * MINUTE_MS);
    expect(job.runs()).toMatchObject([
      { state: 'succeeded', trigger: 'manual', by: 'user:ada', taskCount: 1 },
    ]);
  });

  test('the image watch does not wait for a run, which may always be in progress', () => {
    const job = setUpJob(jobSpec('slow', { concurrency: 'allow' }));
    job.cluster.pass(5 * MINUTE_MS);
    expect(isBusy(job.cluster.store.view(), job.service())).toBe(false);
  });

  test('a suspension survives a deploy, and its ticks are not caught up', () => {
    const job = setUpJob(jobSpec('quick'));
    job.operate(suspendSchedule);
    const options = {
      image: 'quick',
      isReset: true,
      mayRunOnce: false,
      replaced: new Set<string>(),
      env: job.cluster,
    };
    job.cluster.run((tx) => deployService(tx, jobSpec('quick', { timezone: 'Asia/Tokyo' }), options));
    job.cluster.pass(5 * MINUTE_MS);
    expect([job.runs(), job.label()]).toEqual([[], 'service.suspended']);
    job.operate(resumeSchedule);
    job.cluster.pass(MINUTE_MS);
    expect(job.states()).toEqual(['succeeded']);
  });

  test('a tick does not invalidate the version that a client read', () => {
    const job = setUpJob(jobSpec('quick'));
    job.cluster.pass(1000);
    const { version, spec } = job.service();
    job.cluster.pass(MINUTE_MS);
    expect(() =>
      job.cluster.run((tx) => updateService(tx, { service: job.id, spec, version })),
    ).not.toThrow();
  });

  test('a job keeps its run when it gets a schedule, and cannot lose the schedule', () => {
    const plain = { ...jobSpec('slow'), labels: {} };
    const job = setUpJob(plain);
    job.cluster.pass(1000);
    job.update({ ...plain, labels: { 'skep.schedule': 'manual' } });
    job.cluster.pass(3 * MINUTE_MS);
    expect(job.runs()).toMatchObject([{ state: 'succeeded', taskCount: 1 }]);
    expect(() => job.update(plain)).toThrow('set it to "manual"');
    expect(() => job.cluster.run((tx) => rollbackService(tx, { service: job.id }))).toThrow(
      'cannot be removed',
    );
  });

  test('only a job can have a schedule, in its service labels', () => {
    const labels = { 'skep.schedule': '@daily' };
    expect(() => deploy(setUp(), aSpec('web', 1, { labels }))).toThrow('replicated-job or global-job');
    expect(() => deploy(setUp(), aSpec('web', 1, { task: { container: { image: 'a', labels } } }))).toThrow(
      'deploy.labels',
    );
  });
});

test('a global job runs on a new node at the next tick, and fails without a node', () => {
  const job = setUpJob(jobSpec('quick', {}, { mode: { type: 'global-job' } }));
  job.cluster.pass(MINUTE_MS);
  job.cluster.addNode('n3');
  job.cluster.pass(10_000);
  expect(job.tasks()).toHaveLength(2);
  job.cluster.pass(50_000);
  ['n1', 'n2', 'n3'].forEach((node) => job.cluster.patchNode(node, { availability: 'drain' }));
  job.cluster.pass(MINUTE_MS);
  expect(job.runs()).toMatchObject([
    { taskCount: 2 },
    { taskCount: 3 },
    { state: 'failed', error: 'no node is eligible' },
  ]);
});

test('each run waits for its dependencies, and no service waits for a scheduled job', () => {
  const job = setUpJob(jobSpec('quick', {}, { labels: { [START_AFTER_LABEL]: 'db:healthy' } }));
  const web = deploy(job.cluster, aSpec('web', 1, { labels: { [START_AFTER_LABEL]: 'job:completed' } }));
  job.cluster.pass(1000);
  expect(job.cluster.running(web)).toHaveLength(1);
  job.cluster.pass(MINUTE_MS);
  const task = { container: { image: 'good:1' }, placement: { constraints: ['node.id==n3'] } };
  deploy(job.cluster, aSpec('db', 1, { task }));
  job.cluster.pass(1000);
  expect(job.label()).toBe('service.scheduled');
  job.cluster.pass(40_000);
  expect([job.states(), job.label()]).toEqual([['succeeded', 'running'], 'service.waiting']);
  job.cluster.addNode('n3');
  job.cluster.pass(5000);
  expect(job.states()).toEqual(['succeeded', 'succeeded']);
});
