import { START_AFTER_LABEL, type Service, type ServiceSpec, type Task } from '@skep/model';
import { createService, rollbackService, updateService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

const JOB = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
const ONCE = { condition: 'none' } as const;

function setUp(nodes = ['n1', 'n2']): MiniCluster {
  const cluster = new MiniCluster();
  nodes.forEach((id) => cluster.addNode(id));
  ['ok:1', 'ok:2'].forEach((image) => cluster.images.set(image, { endsAs: 'complete', runsMs: 1000 }));
  cluster.images.set('fails', { endsAs: 'failed', runsMs: 1000 });
  cluster.images.set('broken', { endsAs: 'failed' });
  return cluster;
}

function create(cluster: MiniCluster, name: string, more: Partial<ServiceSpec> = {}): string {
  return cluster.run((tx) => createService(tx, aSpec(name, 1, more), cluster)).id;
}

/** Changes the images of several services in one transaction, as a stack deploy does. */
function deploy(cluster: MiniCluster, images: Record<string, string>): void {
  cluster.run((tx) => {
    for (const [service, image] of Object.entries(images)) {
      const { spec } = tx.byName('service', service)!;
      const task = { ...spec.task, container: { ...spec.task.container, image } };
      updateService(tx, { service, spec: { ...spec, task } });
    }
  });
}

const after = (waits: string) => ({ labels: { [START_AFTER_LABEL]: waits } });
const service = (cluster: MiniCluster, name: string): Service =>
  cluster.store.view().byName('service', name)!;
const stateOf = (cluster: MiniCluster, name: string) => service(cluster, name).updateStatus?.state;
const history = (cluster: MiniCluster, id: string): string[] =>
  cluster.store
    .view()
    .tasksByService(id)
    .toSorted((a, b) => a.createdAtMs - b.createdAtMs)
    .map(({ spec, status }) => `${spec.container.image} ${status.state}`);
const imagesOf = (tasks: readonly Task[]): string[] => tasks.map(({ spec }) => spec.container.image);

describe('a one-shot service', () => {
  test.each(['none', 'on-failure'] as const)(
    'with restart %s succeeds at update and rollback',
    (condition) => {
      const cluster = setUp();
      const id = create(cluster, 'migrate', {
        task: { container: { image: 'ok:1' }, restart: { condition } },
      });
      cluster.pass(10_000);
      deploy(cluster, { migrate: 'ok:2' });
      cluster.until(() => stateOf(cluster, 'migrate') === 'completed');
      cluster.run((tx) => rollbackService(tx, { service: id }));
      cluster.until(() => stateOf(cluster, 'migrate') === 'rollback_completed');
      expect(history(cluster, id)).toEqual(['ok:1 complete', 'ok:2 complete', 'ok:1 complete']);
    },
  );

  test('replaces a running task in a start-first update', () => {
    const cluster = setUp();
    const task = { container: { image: 'good' }, restart: ONCE };
    const id = create(cluster, 'migrate', { task, update: { order: 'start-first' } });
    cluster.pass(10_000);
    deploy(cluster, { migrate: 'ok:1' });
    cluster.until(() => stateOf(cluster, 'migrate') === 'completed');
    cluster.pass(100);
    expect(history(cluster, id)).toEqual(['good shutdown', 'ok:1 complete']);
  });

  test('runs again when the same spec is deployed after a failure', () => {
    const cluster = setUp();
    const id = create(cluster, 'migrate', { task: { container: { image: 'ok:1' }, restart: ONCE } });
    cluster.pass(10_000);
    deploy(cluster, { migrate: 'fails' });
    cluster.until(() => stateOf(cluster, 'migrate') === 'paused');
    cluster.images.set('fails', { endsAs: 'complete', runsMs: 1000 });
    deploy(cluster, { migrate: 'fails' });
    cluster.until(() => stateOf(cluster, 'migrate') === 'completed');
    expect(history(cluster, id)).toEqual(['ok:1 complete', 'fails failed', 'fails complete']);
  });

  test('is not assumed when the policy restarts after exit code 0', () => {
    const cluster = setUp();
    create(cluster, 'web');
    cluster.pass(10_000);
    deploy(cluster, { web: 'ok:1' });
    cluster.pass(10_000);
    expect(stateOf(cluster, 'web')).toBe('paused');
  });
});

describe('a failed dependency', () => {
  test.each([
    ['a job that gave up', { mode: JOB }, { condition: 'on-failure', maxAttempts: 1 }, 'failed'],
    ['a global job that gave up', { mode: { type: 'global-job' } }, ONCE, 'failed'],
    ['a job that keeps failing', { mode: JOB }, { condition: 'on-failure', maxAttempts: 100 }, 'looping'],
    ['a job with the default limit', { mode: JOB }, { condition: 'on-failure' }, 'failed'],
    ['a one-shot service', {}, ONCE, 'failed'],
    ['a one-shot service that is retried', {}, { condition: 'on-failure' }, 'failed'],
  ] as const)('is named through a chain until it is fixed: %s', (_what, more, restart, cause) => {
    const cluster = setUp();
    create(cluster, 'migrate', { ...more, task: { container: { image: 'ok:1' }, restart } });
    create(cluster, 'api', after('migrate:completed'));
    const web = create(cluster, 'web', after('api:healthy'));
    cluster.pass(10_000);
    deploy(cluster, { migrate: 'fails', api: 'good:2', web: 'good:2' });
    cluster.pass(500);
    expect(service(cluster, 'web').waitingFor).toEqual({ service: 'api' });
    cluster.until(() => service(cluster, 'web').waitingFor?.failure !== undefined);
    expect(service(cluster, 'web').waitingFor).toEqual({
      service: 'api',
      failure: { service: 'migrate', cause },
    });
    expect(imagesOf(cluster.running(web))).toEqual(['good:1']);

    deploy(cluster, { migrate: 'ok:2' });
    cluster.until(() => stateOf(cluster, 'web') === 'completed');
    expect(service(cluster, 'web').waitingFor).toBeUndefined();
  });

  test.each(['stop-first', 'start-first'] as const)('blocks after it was rolled back (%s)', (order) => {
    const cluster = setUp();
    create(cluster, 'db', { update: { order, failureAction: 'rollback' } });
    const web = create(cluster, 'web', after('db:healthy'));
    cluster.pass(10_000);
    deploy(cluster, { db: 'broken', web: 'good:2' });
    cluster.pass(30_000);
    expect(stateOf(cluster, 'db')).toBe('rollback_completed');
    expect(service(cluster, 'web').waitingFor?.failure).toEqual({ service: 'db', cause: 'rolledBack' });
    expect(imagesOf(cluster.running(web))).toEqual(['good:1']);

    deploy(cluster, { web: 'good:2' });
    cluster.until(() => stateOf(cluster, 'web') === 'completed');
    expect(imagesOf(cluster.running(web))).toEqual(['good:2']);
  });

  test('includes one that fails its health check', () => {
    const cluster = setUp();
    cluster.images.set('sick', { endsAs: 'rejected' });
    cluster.stepMs = 1000;
    const db = create(cluster, 'db', { task: { container: { image: 'sick' } } });
    create(cluster, 'web', after('db:healthy'));
    cluster.until(() => cluster.tasks(db).length === 1);
    const status = { state: 'failed', atMs: 0, message: '', reason: { code: 'run.health' } } as const;
    cluster.run((tx) => tx.setTaskStatus(cluster.tasks(db)[0]!.id, status));
    cluster.pass(1000);
    expect(service(cluster, 'web').waitingFor?.failure).toEqual({ service: 'db', cause: 'unhealthy' });
  });

  test('includes a cycle', () => {
    const cluster = setUp();
    create(cluster, 'a', after('b:started'));
    create(cluster, 'b', after('a:started'));
    cluster.pass(2000);
    expect(service(cluster, 'a').waitingFor?.failure).toEqual({ service: 'a', cause: 'cycle' });
  });
});

describe('the runs of a job', () => {
  test('are kept across a rollback, up to the task history limit', () => {
    const cluster = setUp();
    const id = create(cluster, 'job', { mode: JOB, task: { container: { image: 'ok:1' }, restart: ONCE } });
    cluster.pass(5000);
    deploy(cluster, { job: 'fails' });
    cluster.pass(5000);
    cluster.run((tx) => rollbackService(tx, { service: id }));
    cluster.pass(5000);
    expect(history(cluster, id)).toEqual(['ok:1 complete', 'fails failed', 'ok:1 complete']);
    expect(stateOf(cluster, 'job')).toBeUndefined();
    for (let run = 0; run < 4; run += 1) {
      deploy(cluster, { job: 'ok:2' });
      cluster.pass(5000);
    }
    expect(history(cluster, id)).toEqual(['ok:1 complete', ...Array<string>(4).fill('ok:2 complete')]);
  });

  test('do not overlap, and failed attempts stay within the history limit', () => {
    const cluster = setUp();
    const id = create(cluster, 'job', { mode: JOB });
    cluster.pass(5000);
    cluster.check = () => {
      expect(history(cluster, id).filter((task) => task.endsWith('running')).length).toBeLessThan(2);
    };
    deploy(cluster, { job: 'fails' });
    cluster.pass(120_000);
    expect(history(cluster, id)).toHaveLength(5);
  });
});

describe('a drain', () => {
  const START_FIRST = { update: { order: 'start-first' } } as const;

  /** Drains n1, which runs the only task. `fewest` is the lowest number of tasks that served since then. */
  function drain(more: Partial<ServiceSpec>, prepare = (cluster: MiniCluster) => cluster.addNode('n2')) {
    const cluster = setUp(['n1']);
    const id = create(cluster, 'web', more);
    cluster.until(() => cluster.running(id).length === 1);
    prepare(cluster);
    cluster.stepMs = 4000;
    const seen = { fewest: 1 };
    cluster.check = () => {
      seen.fewest = Math.min(seen.fewest, cluster.running(id).length);
    };
    cluster.patchNode('n1', { availability: 'drain' });
    const nodes = () => cluster.running(id).map(({ nodeId }) => nodeId);
    return { cluster, id, seen, nodes };
  }

  const hostPort = { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const;

  test.each([
    ['start-first', START_FIRST, 1],
    ['start-first with a host port', { ...START_FIRST, endpoint: { ports: [hostPort] } }, 1],
    ['stop-first', {}, 0],
  ])('follows the update order: %s', (_what, more, fewest) => {
    const { cluster, id, seen, nodes } = drain(more);
    cluster.pass(20_000);
    expect([seen.fewest, nodes(), history(cluster, id).length]).toEqual([fewest, ['n2'], 2]);
  });

  test('stops the task at once if it writes to a volume', () => {
    const mounts = [{ type: 'volume' as const, source: 'data', target: '/data' }];
    const { cluster, nodes } = drain({ ...START_FIRST, task: { container: { image: 'good', mounts } } });
    cluster.pass(100);
    expect(nodes()).toEqual([]);
  });

  test('finishes when no other node can take the task', () => {
    const { cluster, id, nodes } = drain(START_FIRST, () => undefined);
    cluster.pass(2000);
    expect([nodes(), cluster.tasks(id).map(({ status }) => status.state)]).toEqual([[], ['pending']]);
  });

  test('keeps the task through one failed replacement, and finishes when they keep failing', () => {
    const { cluster, id, nodes } = drain(START_FIRST, (target) => {
      target.addNode('n2');
      target.images.set('good:1', { endsAs: 'rejected', runsMs: 1_000_000 });
    });
    cluster.until(() => history(cluster, id).length === 3);
    expect(nodes()).toEqual(['n1']);
    cluster.until(() => nodes().length === 0, 60_000);
  });

  test('finishes when the replacement never starts', () => {
    const { cluster, nodes } = drain(START_FIRST);
    cluster.killNode('n2', 1_000_000);
    cluster.pass(290_000);
    expect(nodes()).toEqual(['n1']);
    cluster.pass(20_000);
    expect(nodes()).toEqual([]);
  });

  test('that is cancelled leaves the running task alone', () => {
    const { cluster, id, seen, nodes } = drain(START_FIRST);
    cluster.pass(1000);
    cluster.patchNode('n1', { availability: 'active' });
    cluster.pass(20_000);
    expect([seen.fewest, nodes(), cluster.tasks(id).length]).toEqual([1, ['n1'], 1]);
  });
});
