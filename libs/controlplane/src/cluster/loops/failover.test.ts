import {
  AT_MOST_ONCE_LABEL,
  isLostTask,
  type FailoverOverrides,
  type ServiceSpec,
  type TaskState,
} from '@skep/model';
import {
  createService,
  removeService,
  restartService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

const MINUTE_MS = 60_000;
const TWO_DAYS_MS = 48 * 60 * MINUTE_MS;
const container = { image: 'good:1' };
const JOB = { mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } } as const;
const NO_RESTART = { task: { container, restart: { condition: 'none' } } } as const;
const mount = { type: 'volume', source: 'data', target: '/data' } as const;
const LOCAL_VOLUME = { task: { container: { ...container, mounts: [mount] } } };
const nfs = { driver: { name: 'local', options: { type: 'nfs', o: 'addr=10.9.0.1', device: ':/data' } } };
const NETWORK_VOLUME = { task: { container: { ...container, mounts: [{ ...mount, volume: nfs }] } } };
const AT_MOST_ONCE = { labels: { [AT_MOST_ONCE_LABEL]: 'true' } };
const SCHEDULED = { ...JOB, labels: { 'skep.schedule': '0 * * * *' } };
const OVERLAPPING = { ...JOB, labels: { ...SCHEDULED.labels, 'skep.schedule.concurrency': 'allow' } };

/** Runs a service whose first task is on the node that the test interrupts. */
function start(changes: Partial<ServiceSpec> = {}, failover: FailoverOverrides = { networkVolumes: false }) {
  const cluster = setUp();
  cluster.run((tx) => tx.patch('cluster', 'cluster', { failover, volumeFailover: false }));
  const spec = aSpec('app', 1, changes);
  const id = deploy(cluster, spec);
  cluster.until(() => cluster.running(id).length > 0, 61 * MINUTE_MS);
  cluster.pass(10_000);
  const { id: taskId, nodeId = '' } = cluster.running(id)[0]!;
  const all = () => cluster.store.view().list('task');
  const everRan = new Set<string>();
  /** The tasks whose containers run, including those on silent nodes. */
  const containers = () =>
    all()
      .filter(({ status }) => status.state === 'running')
      .map((task) => task.id)
      .sort();
  cluster.check = () => containers().forEach((each) => everRan.add(each));
  return {
    cluster,
    id,
    spec,
    taskId,
    nodeId,
    all,
    containers,
    everRan,
    serving: () =>
      cluster
        .running(id)
        .map((task) => task.id)
        .sort(),
    lose: (durationMs = 5000, status?: Parameters<typeof cluster.killNode>[2]) => {
      cluster.killNode(nodeId, 0, status);
      cluster.pass(durationMs);
    },
    /** `state` is what the node reports for the task, if it no longer runs. */
    revive: (state?: TaskState) => {
      cluster.reviveNode(nodeId);
      if (state !== undefined) {
        cluster.pass(15);
        cluster.run((tx) => tx.setTaskStatus(taskId, { state, atMs: 0, message: state }));
      }
      cluster.pass(20_000);
    },
  };
}

/** Interrupts the node of a task that has not started. Each step of a task takes 10 s. */
function loseBeforeStart() {
  const cluster = setUp();
  cluster.stepMs = 10_000;
  const { id } = cluster.run((tx) => createService(tx, aSpec('app', 1), cluster));
  cluster.pass(5000);
  const { nodeId = '' } = cluster.tasks(id)[0]!;
  cluster.killNode(nodeId, 0);
  return { cluster, id, nodeId };
}

describe('a node that returns', () => {
  test.each<[string, Partial<ServiceSpec>]>([
    ['replicas', { mode: { type: 'replicated', replicas: 6 } }],
    ['a job', JOB],
    ['a scheduled job', OVERLAPPING],
  ])('gets its replaced tasks back: %s', (_what, changes) => {
    const { lose, revive, serving, containers, taskId, all } = start(changes);
    const before = serving();
    lose(MINUTE_MS);
    expect(serving()).toHaveLength(before.length);
    expect(serving()).not.toContain(taskId);
    revive();
    expect([serving(), containers()]).toEqual([before, before]);
    expect(all().map(({ lostAtMs, status }) => lostAtMs ?? status.reason)).toEqual(
      before.map(() => undefined),
    );
  });

  test.each<[string, Partial<ServiceSpec>, number]>([
    ['a local volume', LOCAL_VOLUME, TWO_DAYS_MS],
    ['a pinned task', { task: { container, placement: { constraints: ['node.id==n2'] } } }, TWO_DAYS_MS],
    ['a job without retries', { ...JOB, ...NO_RESTART }, TWO_DAYS_MS],
    [
      'one replica per node',
      {
        mode: { type: 'replicated', replicas: 3 },
        task: { container, placement: { maxReplicasPerNode: 1 } },
      },
      60 * MINUTE_MS,
    ],
    ['a global service', { mode: { type: 'global' } }, 60 * MINUTE_MS],
    ['a global job', { mode: { type: 'global-job' } }, 60 * MINUTE_MS],
    ['a scheduled job without retries', { ...SCHEDULED, ...NO_RESTART }, 120 * MINUTE_MS],
    ['a service that runs at most once', AT_MOST_ONCE, TWO_DAYS_MS],
  ])('keeps a task without a replacement: %s', (_what, changes, absenceMs) => {
    const { lose, revive, serving, everRan } = start(changes);
    const before = serving();
    lose(absenceMs);
    revive();
    expect([serving(), [...everRan].sort()]).toEqual([before, before]);
  });

  type Run = ReturnType<typeof start>;
  test.each<[string, (run: Run) => unknown]>([
    ['the adoption window has passed', ({ cluster }) => cluster.pass(MINUTE_MS)],
    ['it was drained', ({ cluster, nodeId }) => cluster.patchNode(nodeId, { availability: 'drain' })],
    [
      'the service was updated',
      ({ cluster, spec }) =>
        cluster.run((tx) => updateService(tx, { service: 'app', spec: withImage(spec, 'good:2') })),
    ],
    [
      'the service was scaled down',
      ({ cluster }) => cluster.run((tx) => scaleService(tx, { service: 'app', replicas: 0 })),
    ],
    ['the service was removed', ({ cluster }) => cluster.run((tx) => removeService(tx, 'app'))],
  ])('stops the original if %s', (_what, change) => {
    const run = start({}, { adoptionWindowMs: MINUTE_MS });
    run.lose();
    change(run);
    run.cluster.pass(10_000);
    const replacements = run.serving();
    run.revive();
    expect(run.containers()).toEqual(replacements);
  });

  test('gets its task back from a leader whose clock is behind', () => {
    const { cluster, lose, revive, containers, taskId } = start();
    cluster.jumpClock(-MINUTE_MS);
    lose();
    expect(containers()).toHaveLength(2);
    revive();
    expect(containers()).toEqual([taskId]);
  });

  test('keeps a writer that was created after its predecessor, but at an earlier clock time', () => {
    const { cluster, id, nodeId, containers } = start(NETWORK_VOLUME);
    cluster.jumpClock(-30_000);
    cluster.patchNode(nodeId, { availability: 'drain' });
    cluster.pass(5000);
    const writer = cluster.running(id)[0]!;
    cluster.killNode(writer.nodeId!, 0);
    cluster.pass(5000);
    cluster.reviveNode(writer.nodeId!);
    cluster.pass(MINUTE_MS);
    expect(containers()).toEqual([writer.id]);
  });

  test('keeps the task of a scheduled job if the clock steps back after the loss', () => {
    const { cluster, lose, revive, containers, taskId } = start(OVERLAPPING);
    lose(20);
    cluster.jumpClock(-30_000);
    cluster.pass(5000);
    expect(containers()).toHaveLength(2);
    revive();
    expect(containers()).toEqual([taskId]);
  });

  test('does not trade a starting replacement for a task that has not started', () => {
    const { cluster, id, nodeId } = loseBeforeStart();
    cluster.pass(6000);
    const replacementId = cluster.tasks(id)[0]!.id;
    cluster.reviveNode(nodeId);
    cluster.pass(MINUTE_MS);
    expect(cluster.running(id).map((task) => task.id)).toEqual([replacementId]);
    expect(cluster.store.view().list('task').filter(isLostTask)).toEqual([]);
  });

  test('does not trade a lost replacement for a task that has not started', () => {
    const { cluster, id, nodeId } = loseBeforeStart();
    cluster.until(() => cluster.running(id).length > 0, 5 * MINUTE_MS);
    const replacement = cluster.running(id)[0]!;
    ['n1', 'n2', 'n3'].forEach((each) => cluster.killNode(each, 0));
    cluster.pass(1000);
    cluster.reviveNode(nodeId);
    cluster.pass(15_000);
    cluster.reviveNode(replacement.nodeId!);
    cluster.pass(5 * MINUTE_MS);
    expect(cluster.running(id).map((task) => task.id)).toEqual([replacement.id]);
  });

  test.each(['stop-first', 'start-first'] as const)(
    'does not trade a lost replacement for a task that a drain would stop (%s)',
    (order) => {
      const { cluster, lose, id, nodeId, containers } = start({ update: { order } });
      lose();
      const replacement = cluster.running(id)[0]!;
      ['n1', 'n2', 'n3'].forEach((each) => cluster.killNode(each, 0));
      cluster.pass(1000);
      cluster.patchNode(nodeId, { availability: 'drain' });
      cluster.reviveNode(nodeId);
      cluster.pass(15_000);
      cluster.reviveNode(replacement.nodeId!);
      cluster.pass(5 * MINUTE_MS);
      expect(containers()).toEqual([replacement.id]);
    },
  );

  test('does not trade a starting replacement for a task that the update would stop', () => {
    const { cluster, lose, spec, id, nodeId, containers } = start();
    lose();
    cluster.stepMs = 10_000;
    cluster.run((tx) => updateService(tx, { service: 'app', spec: withImage(spec, 'good:2') }));
    cluster.until(
      () => cluster.tasks(id)[0]?.desiredState === 'running' && cluster.running(id).length === 0,
      MINUTE_MS,
    );
    const replacementId = cluster.tasks(id)[0]!.id;
    cluster.reviveNode(nodeId);
    cluster.pass(5 * MINUTE_MS);
    expect(containers()).toEqual([replacementId]);
  });

  test.each([
    ['keeps the original if the new task fails', 15_000, 'good:1'],
    ['stops the original once the new task has proved itself', undefined, 'new:2'],
  ])('during a start-first update, %s', (_, runsMs, image) => {
    const { cluster, lose, spec, id, taskId, nodeId, containers } = start({
      update: { order: 'start-first', monitorNs: 30e9 },
    });
    cluster.pass(30_000);
    // The other nodes cannot pull the old image.
    cluster.images.set('good:1', { endsAs: 'rejected', runsMs: TWO_DAYS_MS });
    cluster.images.set('new:2', runsMs === undefined ? {} : { endsAs: 'failed', runsMs });
    lose();
    cluster.run((tx) => updateService(tx, { service: 'app', spec: withImage(spec, 'new:2') }));
    cluster.until(() => cluster.running(id).some((task) => task.spec.container.image === 'new:2'), MINUTE_MS);
    cluster.reviveNode(nodeId);
    cluster.pass(5 * MINUTE_MS);
    expect(cluster.running(id).map((task) => task.spec.container.image)).toEqual([image]);
    expect(containers().includes(taskId)).toBe(runsMs !== undefined);
  });

  test('does not trade a starting replacement for a task that a drain would stop', () => {
    const { cluster, lose, id, nodeId, containers } = start();
    cluster.stepMs = 10_000;
    lose();
    const replacementId = cluster.tasks(id)[0]!.id;
    cluster.patchNode(nodeId, { availability: 'drain' });
    cluster.reviveNode(nodeId);
    cluster.pass(5 * MINUTE_MS);
    expect(containers()).toEqual([replacementId]);
  });

  /** The node has a session again, but is too busy to report its tasks. */
  function reviveWithoutReport({ cluster, nodeId }: Run): void {
    cluster.reviveNode(nodeId);
    cluster.silent.add(nodeId);
    cluster.pass(5 * MINUTE_MS);
  }

  test.each([
    ['running', 20],
    ['starting', 20_000],
  ])('does not trade a %s replacement for a task that it has not reported', (_state, stepMs) => {
    const run = start();
    run.cluster.stepMs = stepMs;
    run.lose();
    const replacementId = run.cluster.tasks(run.id)[0]!.id;
    reviveWithoutReport(run);
    expect([run.serving(), run.all().filter(isLostTask)]).toEqual([[replacementId], []]);
  });

  test('leaves the replacement alone after a reboot', () => {
    const { lose, revive, serving, all } = start();
    lose();
    const replacements = serving();
    revive('failed');
    expect(serving()).toEqual(replacements);
    expect(all().filter(isLostTask)).toEqual([]);
  });

  test.each([LOCAL_VOLUME, AT_MOST_ONCE, { mode: { type: 'global' } } as const])(
    'restarts a task that did not survive: %j',
    (changes) => {
      const { lose, revive, serving, taskId } = start(changes);
      const { length } = serving();
      lose();
      revive('failed');
      expect(serving()).toHaveLength(length);
      expect(serving()).not.toContain(taskId);
    },
  );

  test('does not run a job again that completed in the meantime', () => {
    const { lose, revive, everRan, taskId, cluster, id } = start(SCHEDULED);
    lose();
    revive('complete');
    expect([...everRan]).toEqual([taskId]);
    expect(cluster.store.view().get('service', id)?.schedule?.runs[0]?.state).toBe('succeeded');
  });

  test('does not interrupt a newer revision for a task that completed in the meantime', () => {
    const { cluster, lose, revive, spec, id, containers } = start({
      task: { container, restart: { condition: 'on-failure' } },
    });
    lose();
    cluster.stepMs = 10_000;
    cluster.run((tx) => updateService(tx, { service: 'app', spec: withImage(spec, 'good:2') }));
    cluster.until(
      () => cluster.tasks(id)[0]?.desiredState === 'running' && cluster.running(id).length === 0,
      MINUTE_MS,
    );
    const replacementId = cluster.tasks(id)[0]!.id;
    revive('complete');
    cluster.pass(MINUTE_MS);
    expect(containers()).toEqual([replacementId]);
  });

  test('does not displace the replacement while it flaps', () => {
    const { lose, serving, cluster, nodeId, all } = start();
    lose();
    const replacements = serving();
    cluster.reviveNode(nodeId);
    cluster.pass(1000);
    lose();
    expect(serving()).toEqual(replacements);
    expect(all().find(isLostTask)?.status.reason?.code).toBe('node.down');
  });

  test('takes precedence over a replacement that was lost too', () => {
    const { lose, revive, containers, cluster, id, taskId } = start();
    lose();
    const second = cluster.running(id)[0]!.nodeId!;
    cluster.killNode(second, 0);
    cluster.pass(5000);
    expect(containers()).toHaveLength(3);
    cluster.reviveNode(second);
    revive();
    expect(containers()).toEqual([taskId]);
  });

  test('stops a writer whose network volume has failed over', () => {
    const { lose, revive, serving, containers } = start(NETWORK_VOLUME, { networkVolumes: true });
    lose();
    const replacements = serving();
    expect(replacements).toHaveLength(1);
    revive();
    expect(containers()).toEqual(replacements);
  });
});

test.each([{ state: 'disconnected' }, { state: 'down', isHeld: true }] as const)(
  'a node with the status %j keeps its tasks until it fails over',
  (status) => {
    const { lose, serving, all, taskId } = start();
    lose(TWO_DAYS_MS, status);
    expect([serving(), all().length]).toEqual([[taskId], 1]);
    lose();
    expect(serving()).toEqual([expect.not.stringMatching(taskId)]);
  },
);

test('no task starts without the data of a held node, even with volume failover', () => {
  const { lose, everRan, taskId, cluster } = start(LOCAL_VOLUME);
  cluster.run((tx) => tx.patch('cluster', 'cluster', { volumeFailover: true }));
  lose(1000, { state: 'down', isHeld: true });
  cluster.run((tx) => restartService(tx, { service: 'app' }));
  cluster.pass(MINUTE_MS);
  expect([...everRan]).toEqual([taskId]);
});

describe('a task that must not run twice', () => {
  test.each<[string, Partial<ServiceSpec>]>([
    ['the label', AT_MOST_ONCE],
    ['the single writer of a network volume', NETWORK_VOLUME],
    ['a job that forbids overlap', SCHEDULED],
    [
      'a job whose run times out',
      { ...JOB, labels: { ...SCHEDULED.labels, 'skep.schedule.timeout': '50m' } },
    ],
  ])('waits until its node is confirmed as powered off: %s', (_what, changes) => {
    const { lose, everRan, taskId, cluster, id, nodeId, containers } = start(changes);
    lose(TWO_DAYS_MS);
    expect([...everRan]).toEqual([taskId]);
    expect(cluster.tasks(id)[0]?.status.reason).toEqual({
      code: 'sched.atMostOnce',
      params: { node: nodeId },
    });
    lose(5000, { state: 'down', isPoweredOff: true });
    expect(containers()).toEqual([expect.not.stringMatching(taskId)]);
  });

  test.each([{ state: 'ready' }, { state: 'disconnected' }, { state: 'down', isHeld: true }] as const)(
    'waits in an update while its silent node has the status %j',
    (status) => {
      const { lose, revive, everRan, taskId, cluster, containers } = start(AT_MOST_ONCE);
      cluster.patchNode(cluster.store.view().get('task', taskId)!.nodeId!, { availability: 'pause' });
      lose(0, status);
      cluster.run((tx) => restartService(tx, { service: 'app' }));
      cluster.pass(5 * MINUTE_MS);
      expect([...everRan]).toEqual([taskId]);
      revive();
      expect(containers()).toEqual([expect.not.stringMatching(taskId)]);
    },
  );

  test('waits for the task of a removed service with the same name', () => {
    const { lose, revive, everRan, taskId, cluster, spec } = start(AT_MOST_ONCE);
    lose();
    cluster.run((tx) => removeService(tx, 'app'));
    const id = deploy(cluster, spec);
    cluster.pass(5 * MINUTE_MS);
    expect([...everRan]).toEqual([taskId]);
    revive();
    expect(cluster.running(id)).toHaveLength(1);
  });
});

test('a drained task keeps serving while its replacement waits for an adoption', () => {
  const app = start({ update: { order: 'start-first' } });
  const { cluster, id, nodeId } = app;
  app.lose();
  cluster.check = () => expect(app.serving()).not.toEqual([]);
  cluster.reviveNode(nodeId);
  cluster.patchNode(cluster.running(id)[0]!.nodeId!, { availability: 'drain' });
  cluster.pass(MINUTE_MS);
  expect(app.containers()).toEqual([app.taskId]);
});

test('the update of a global service keeps one pending task for a disconnected node', () => {
  const app = start({ mode: { type: 'global' }, update: { parallelism: 0 } });
  const { cluster, id } = app;
  app.lose(5000, { state: 'disconnected' });
  cluster.run((tx) => restartService(tx, { service: id }));
  cluster.pass(5000);
  expect(app.all().filter(({ nodeId }) => nodeId === app.nodeId)).toHaveLength(2);
  app.revive();
  cluster.until(() => cluster.store.view().get('service', id)?.updateStatus?.state === 'completed');
});
