import { STACK_LABEL, rollbackTarget, type ServiceSpec, type TaskSpec } from '@skep/model';
import { createNetwork } from '@skep/orchestrator/features/networks/network';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  createService,
  rollbackService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { describe, expect, test } from 'vitest';

import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

const MINUTE = 60_000;
const GIB = 1024 ** 3;
const ORDERS = ['stop-first', 'start-first'] as const;
const NOWHERE = { placement: { constraints: ['node.id==gone'] } };
const AFTER_JOB = { labels: { 'skep.after': 'migrate:completed' } };

/** Starts the service `web` with two replicas of `good:1`, and a job `migrate` that has completed. */
function setUp(changes: Partial<ServiceSpec> = {}, nodeCount = 3) {
  const cluster = new MiniCluster();
  for (let i = 1; i <= nodeCount; i += 1) {
    cluster.addNode(`n${String(i)}`);
  }
  cluster.images.set('crash', { endsAs: 'failed', runsMs: 1000 });
  cluster.images.set('fail', { endsAs: 'failed' });
  cluster.images.set('done', { endsAs: 'complete' });
  cluster.images.set('rejected', { endsAs: 'rejected' });
  cluster.images.set('missing', { endsAs: 'rejected', reason: 'image.notfound' });
  const job = aSpec('migrate', 1, {
    mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    task: { container: { image: 'done' }, restart: { condition: 'none' } },
  });
  const first = aSpec('web', 2, changes);
  cluster.run((tx) => createService(tx, job, cluster));
  const { id } = cluster.run((tx) => createService(tx, first, cluster));
  cluster.pass(10_000);
  const act = (change: Parameters<MiniCluster['run']>[0], waitMs = MINUTE) => {
    cluster.run(change);
    cluster.pass(waitMs);
  };
  const service = () => cluster.store.view().get('service', id)!;
  return {
    cluster,
    act,
    service,
    status: () => service().updateStatus,
    ids: () => cluster.running(id).map((task) => task.id),
    nodes: () =>
      cluster
        .running(id)
        .map((task) => task.nodeId!)
        .sort(),
    images: () => cluster.running(id).map((task) => task.spec.container.image),
    migrate: (image: string) =>
      act((tx) => updateService(tx, { service: 'migrate', spec: withImage(job, image) }), 0),
    release: (image: string, task: Partial<TaskSpec> = {}, waitMs = MINUTE) =>
      act(
        (tx) =>
          updateService(tx, {
            service: id,
            spec: withImage({ ...first, task: { ...first.task, ...task } }, image),
          }),
        waitMs,
      ),
    scale: (replicas: number) => act((tx) => scaleService(tx, { service: id, replicas })),
    rollBack: (to?: 'previous') => act((tx) => rollbackService(tx, { service: id, to })),
    crashAll: () =>
      act(
        (tx) =>
          cluster
            .running(id)
            .forEach((task) => tx.setTaskStatus(task.id, { state: 'failed', atMs: 0, message: '' })),
        10_000,
      ),
  };
}

type Web = ReturnType<typeof setUp>;

/** Cuts off the node of the first slot for 15 seconds. */
function partition({ cluster, service }: Web): void {
  const nodeId = cluster.running(service().id)[0]!.nodeId!;
  cluster.killNode(nodeId);
  cluster.pass(15_000);
  cluster.reviveNode(nodeId);
  cluster.pass(MINUTE);
}

const afterMigration = (image: string) => (web: Web) => {
  web.migrate(image);
  web.release('good:2');
};

const NEVER_READY: [string, (web: Web) => void][] = [
  ['a missing image', (web) => web.release('missing')],
  ['a rejected spec', (web) => web.release('rejected', { restart: { condition: 'none' } })],
  ['a constraint that no node matches', (web) => web.release('good:1', NOWHERE)],
  ['such a constraint and a new image', (web) => web.release('good:2', NOWHERE)],
  [
    'a reservation that no node has',
    (web) => web.release('good:2', { resources: { reservations: { memoryBytes: 99 * GIB } } }),
  ],
  ['a failed migration', afterMigration('fail')],
  ['a migration that hangs', afterMigration('endless')],
];
const BAD: typeof NEVER_READY = [
  ...NEVER_READY,
  ['a crash', (web) => web.release('crash')],
  ['a failed start without restarts', (web) => web.release('fail', { restart: { condition: 'none' } })],
];
const good = (count: number, tag = 1) => Array.from({ length: count }, () => `good:${String(tag)}`);

describe.each(ORDERS)('a %s release', (order) => {
  const changes = { update: { order }, ...AFTER_JOB };

  test.each(order === 'start-first' ? BAD : NEVER_READY)(
    'with %s stops no task, and ends paused',
    (_name, release) => {
      const web = setUp(changes);
      const before = web.ids();
      release(web);
      web.cluster.pass(61 * MINUTE);
      expect(web.cluster.tasks(web.service().id).map(({ id }) => id)).toEqual(before);
      expect(web.status()).toMatchObject({ state: 'paused', failure: {} });
      expect(web.status()?.retryUntilMs).toBeUndefined();
    },
  );

  test.each(BAD)('with %s leaves the good revision restarting, moving and scaling', (_name, release) => {
    const web = setUp(changes);
    release(web);
    web.crashAll();
    expect(web.images()).toEqual(good(2));
    web.scale(4);
    expect(web.images()).toEqual(good(4));
    web.cluster.patchNode('n1', { availability: 'drain' });
    web.cluster.killNode('n2');
    web.cluster.pass(MINUTE);
    expect([web.images(), new Set(web.nodes())]).toEqual([good(4), new Set(['n3'])]);
    const before = web.ids();
    web.rollBack();
    expect([web.ids(), web.status()?.state, web.service().lastGood]).toEqual([
      before,
      'rollback_completed',
      undefined,
    ]);
    expect(() => web.rollBack('previous')).toThrow('does not have a previous spec that has run');
    web.scale(1);
    web.crashAll();
    expect(web.images()).toEqual(good(1));
  });

  test.each(BAD)('of a global service with %s leaves the good revision on every node', (_name, release) => {
    const web = setUp({ ...changes, mode: { type: 'global' } });
    release(web);
    web.crashAll();
    web.cluster.addNode('n4');
    web.cluster.pass(61 * MINUTE);
    expect([web.images(), web.status()?.state]).toEqual([good(4), 'paused']);
  });

  test.each(BAD)('after one with %s goes live', (_name, release) => {
    const web = setUp(changes);
    release(web);
    web.migrate('done');
    web.release('good:3');
    expect([web.images(), web.status()?.state]).toEqual([good(2, 3), 'completed']);
    web.rollBack('previous');
    expect(web.images()).toEqual(good(2));
  });

  test('is rolled back past a release that never ran', () => {
    const web = setUp({ ...AFTER_JOB, update: { order, failureAction: 'rollback' } });
    afterMigration('fail')(web);
    web.migrate('done');
    web.release('crash');
    expect([web.images(), web.status()?.state]).toEqual([good(2), 'rollback_completed']);
    expect(web.status()?.failure?.message).toMatch(/^web\.\d: task: non-zero exit/);
  });

  test.each([
    ['pause', {}, 'paused'],
    ['rollback', { 'skep.update.deadline': '5m' }, 'updating'],
  ] as const)(
    'with the failure action %s goes live when its image is pushed',
    (failureAction, labels, state) => {
      const web = setUp({ labels, update: { order, failureAction } });
      web.release('missing', { restart: { condition: 'none' } });
      expect(web.status()?.state).toBe(state);
      web.cluster.images.delete('missing');
      web.cluster.pass(MINUTE);
      expect([web.images(), web.status()?.state, web.status()?.failure]).toEqual([
        ['missing', 'missing'],
        'completed',
        undefined,
      ]);
    },
  );

  test.each([{}, { 'skep.update.deadline': '30s' }])(
    'whose image stays missing is rolled back, with the labels %o',
    (labels) => {
      const web = setUp({ labels, update: { order, failureAction: 'rollback' } });
      const before = web.ids();
      web.release('missing');
      expect([web.ids(), web.status()?.state]).toEqual([before, 'rollback_completed']);
    },
  );

  test.each([
    ['constraint', { constraints: ['node.id!=n1'] }, ['n2', 'n3'], 1],
    ['per-node limit', { maxReplicasPerNode: 1 }, ['n1', expect.not.stringMatching('n1')], 1],
  ])('with a new %s moves one task at a time', (_name, placement, nodes, floor) => {
    const web = setUp(changes, 1);
    ['n2', 'n3'].forEach((id) => web.cluster.addNode(id));
    web.cluster.check = () => expect(web.ids().length).toBeGreaterThanOrEqual(floor);
    web.release('good:1', { placement });
    expect([web.nodes(), web.status()?.state]).toEqual([nodes, 'completed']);
  });
});

test.each(BAD)(
  'a drain after a start-first release with %s takes no replica out of service',
  (_name, release) => {
    const web = setUp({ update: { order: 'start-first' }, ...AFTER_JOB }, 1);
    web.cluster.addNode('n2');
    release(web);
    web.cluster.check = () => expect(web.ids().length).toBeGreaterThanOrEqual(2);
    web.cluster.patchNode('n1', { availability: 'drain' });
    web.cluster.pass(MINUTE);
    expect([web.images(), web.nodes()]).toEqual([good(2), ['n2', 'n2']]);
  },
);

test.each<[string, Partial<ServiceSpec>]>([
  [
    'memory',
    { task: { container: { image: 'good:1' }, resources: { reservations: { memoryBytes: 6 * GIB } } } },
  ],
  [
    'host port',
    { endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'host' }] } },
  ],
  ['per-node share', { task: { container: { image: 'good:1' }, placement: { maxReplicasPerNode: 1 } } }],
])('a stop-first replacement is prepared on the %s of its old task', (_name, changes) => {
  const web = setUp({ ...changes, update: { parallelism: 0 } }, 2);
  const before = web.ids();
  web.release('missing');
  expect(web.ids()).toEqual(before);
  web.release('good:2');
  expect([web.images(), web.nodes()]).toEqual([good(2, 2), ['n1', 'n2']]);
});

test.each([1, 2])(
  'a stop-first release that crashes after a second never takes the last replica, %i at a time',
  (parallelism) => {
    const web = setUp({ mode: { type: 'replicated', replicas: 4 }, update: { parallelism } });
    web.cluster.check = () => expect(web.images()).toContain('good:1');
    web.release('crash');
    expect(web.images()).toEqual(good(4));
  },
);

test('a stop-first replacement gets the named device of its old task, and no other task does', () => {
  const resources = { reservations: { generic: [{ kind: 'gpu', value: 1 }] } };
  const task = { container: { image: 'good:1' }, resources };
  const web = setUp({ mode: { type: 'replicated', replicas: 1 }, task }, 1);
  web.act((tx) => {
    const description = tx.get('node', 'n1')!.description!;
    const generic = [{ kind: 'gpu', value: 'A' }];
    tx.patch('node', 'n1', {
      description: { ...description, resources: { ...description.resources, generic } },
    });
  });
  const other = web.cluster.run((tx) => createService(tx, aSpec('other', 1, { task }), web.cluster));
  web.release('good:2');
  expect([web.images(), web.cluster.running(other.id)]).toEqual([good(1, 2), []]);
});

test('a stop-first replacement gets the address of its old task in a full subnet', () => {
  const web = setUp({ mode: { type: 'replicated', replicas: 4 } });
  const spec = { name: 'tiny', ipam: { configs: [{ subnet: '10.9.0.0/29' }] } };
  const networks = [{ target: web.cluster.run((tx) => createNetwork(tx, spec, web.cluster)).id }];
  web.release('good:2', { networks });
  expect(web.cluster.store.view().countAddresses(networks[0]!.target)).toBe(5);
  web.release('good:3', { networks });
  expect(web.images()).toEqual(good(4, 3));
});

test.each([
  ['continues stop-first without a spare node', 2, {}, good(2, 2), 1],
  ['stays start-first with one', 3, {}, good(2, 2), 2],
  ['keeps its own order', 2, { order: 'start-first' }, good(2), 2],
] as const)(
  'a service with a domain and a large reservation %s',
  (_name, nodeCount, update, images, floor) => {
    const task = { container: { image: 'good:1' }, resources: { reservations: { memoryBytes: 6 * GIB } } };
    const web = setUp({ task, update, labels: { 'skep.domain': 'shop.example.com' } }, nodeCount);
    web.act((tx) => tx.patch('cluster', 'cluster', { startFirst: true }));
    let fewest = 2;
    web.cluster.check = () => (fewest = Math.min(fewest, web.ids().length));
    web.release('good:2');
    expect([web.images(), fewest]).toEqual([images, floor]);
    web.rollBack();
    expect([web.images(), web.status()?.state]).toEqual([good(2), 'rollback_completed']);
  },
);

test('a global service leaves its nodes only when it runs on a new one', () => {
  const only = (node: string) => ({ placement: { constraints: [`node.id==${node}`] } });
  const web = setUp({ mode: { type: 'global' }, task: { container: { image: 'good:1' }, ...only('n1') } });
  web.cluster.check = () => expect(web.ids()).not.toEqual([]);
  web.release('crash', only('n2'));
  expect(web.nodes()).toEqual(['n1']);
  web.release('good:1', only('n2'));
  expect([web.nodes(), web.status()?.state]).toEqual([['n2'], 'completed']);
});

test('an update fails at its deadline with the reason, and a resume starts a new one', () => {
  const web = setUp({ labels: { 'skep.update.deadline': '90s' } });
  web.release('good:2', NOWHERE);
  expect(web.status()?.state).toBe('updating');
  web.cluster.pass(MINUTE);
  expect(web.status()?.message).toMatch(
    /^update paused: no progress for 1m ?30s: web.1 is pending: no suitable node/,
  );
  web.act((tx) => resumeRollout(tx, { service: 'web', by: 'ana' }));
  web.cluster.addNode('gone');
  web.cluster.pass(MINUTE);
  expect([web.images(), web.status()?.state]).toEqual([good(2, 2), 'completed']);
  expect(() => setUp({ labels: { 'skep.update.deadline': 'soon' } })).toThrow('"soon" is not valid');
});

test.each(NEVER_READY)(
  'a node that returns during a release with %s keeps its old tasks',
  (_name, release) => {
    const web = setUp(AFTER_JOB, 2);
    const before = web.ids();
    release(web);
    partition(web);
    expect(web.ids()).toEqual(before);
  },
);

test('a node that returns without its old task gets the good revision, not the waiting retry', () => {
  const web = setUp({
    mode: { type: 'global' },
    update: { order: 'start-first', failureAction: 'continue' },
  });
  const { cluster } = web;
  const onNode = () => cluster.tasks(web.service().id).filter(({ nodeId }) => nodeId === 'n1');
  web.release('crash');
  cluster.until(() => onNode().some(({ status }) => status.state === 'ready'));
  const old = onNode().find(({ status }) => status.state === 'running')!;
  cluster.killNode('n1', 0);
  cluster.pass(15_000);
  web.act((tx) => tx.setTaskStatus(old.id, { state: 'failed', atMs: 0, message: '' }), 0);
  cluster.reviveNode('n1');
  cluster.pass(MINUTE);
  expect(web.images().filter((image) => image !== 'crash')).toEqual(good(3));
});

test.each([{ failureAction: 'continue' }, { maxFailurePerMille: 1000 }] as const)(
  'an old task that exits while a crashing one runs next to it is restarted: %j',
  (policy) => {
    const web = setUp({ update: { order: 'start-first', ...policy } });
    const old = web.ids();
    web.release('crash');
    web.cluster.until(() => web.images().includes('crash'));
    web.act((tx) => old.forEach((id) => tx.setTaskStatus(id, { state: 'failed', atMs: 0, message: '' })));
    expect(web.images().filter((image) => image !== 'crash')).toEqual(good(2));
  },
);

test('retries continue after an adoption has removed them', () => {
  const web = setUp({}, 2);
  web.release('missing');
  partition(web);
  web.cluster.images.delete('missing');
  web.cluster.pass(MINUTE);
  expect([web.images(), web.status()?.state]).toEqual([['missing', 'missing'], 'completed']);
});

test("a user's pause ends the retries", () => {
  const web = setUp();
  web.release('missing');
  web.act((tx) => pauseRollout(tx, { service: 'web', by: 'ana' }));
  web.cluster.images.delete('missing');
  web.cluster.pass(MINUTE);
  expect([web.images(), web.status()?.pausedBy]).toEqual([good(2), 'ana']);
});

describe('a rollback', () => {
  test.each([
    [undefined, good(3)],
    ['previous', good(2, 2)],
  ] as const)('to %s after a release and a scaling', (to, images) => {
    const web = setUp();
    web.release('good:2');
    web.scale(3);
    web.rollBack(to);
    expect(web.images()).toEqual(images);
  });

  test('continues after one failed task, and a second one undoes it', () => {
    const web = setUp();
    web.release('good:2');
    web.act((tx) => rollbackService(tx, { service: 'web' }), 1000);
    web.crashAll();
    web.cluster.pass(MINUTE);
    expect([web.images(), web.status()?.state]).toEqual([good(2), 'rollback_completed']);
    web.rollBack();
    expect(web.images()).toEqual(good(2, 2));
  });

  test('to a revision that no longer starts keeps the newer one', () => {
    const web = setUp();
    web.release('good:2');
    web.cluster.images.set('good:1', { endsAs: 'failed' });
    web.rollBack();
    expect([web.images(), web.status()?.state]).toEqual([good(2, 2), 'rollback_paused']);
  });

  test.each([0, 500, 2000])(
    'is not complete while the tasks that it keeps are crashing (%i ms)',
    (waitMs) => {
      const web = setUp();
      web.release('rejected');
      web.cluster.images.set('good:1', { endsAs: 'failed', runsMs: 1000 });
      web.crashAll();
      web.cluster.until(() => web.ids().length === 2);
      web.cluster.pass(waitMs);
      web.rollBack();
      expect(web.status()?.state).toBe('rollback_paused');
    },
  );

  test('never returns to a first revision that failed', () => {
    const web = setUp({ task: { container: { image: 'crash' } } });
    web.release('good:2');
    expect(rollbackTarget(web.service())).toBeUndefined();
  });
});

test('a failed one-shot does not fall back to the run before it', () => {
  const web = setUp({ task: { container: { image: 'done' }, restart: { condition: 'none' } } });
  web.release('fail');
  const images = web.cluster.store
    .view()
    .tasksByService(web.service().id)
    .map(({ spec }) => spec.container.image);
  expect(images.sort()).toEqual(['done', 'done', 'fail']);
});

describe('a stack that is stopped and started', () => {
  const labels = { ...AFTER_JOB.labels, [STACK_LABEL]: 'shop' };
  const stop = (web: Web) => web.act((tx) => stopStack(tx, 'shop', 'ana'), 5000);
  const start = (web: Web) => web.act((tx) => startStack(tx, 'shop'), 20_000);

  test.each(NEVER_READY)('after a release with %s runs the good revision', (_name, release) => {
    const web = setUp({ labels, update: { failureAction: 'continue' } });
    for (const step of [release, () => web.rollBack(), () => web.scale(2)]) {
      [step, stop, start].forEach((each) => each(web));
      expect(web.images()).toEqual(good(2));
    }
  });

  // The waits cover one restart delay, so the stop finds the retry before and after its rejection.
  test.each(
    (['continue', 'pause'] as const).flatMap((action) =>
      ORDERS.flatMap((order) =>
        [20_000, 21_000, 22_000, 23_000, 24_000].map((waitMs) => [action, order, waitMs] as const),
      ),
    ),
  )('still retries a missing image (%s, %s, after %i ms)', (failureAction, order, waitMs) => {
    const web = setUp({ labels, update: { failureAction, order } });
    web.release('missing', {}, waitMs);
    [stop, start].forEach((each) => each(web));
    expect(web.images()).toEqual(good(2));
    web.cluster.check = () => expect(web.ids()).not.toEqual([]);
    web.cluster.images.delete('missing');
    web.cluster.pass(MINUTE);
    expect([web.images(), web.status()?.state]).toEqual([['missing', 'missing'], 'completed']);
  });

  test('in the middle of an update repeats it one task at a time', () => {
    const web = setUp({ labels, mode: { type: 'replicated', replicas: 3 } });
    web.release('good:2', {}, 1000);
    stop(web);
    web.act((tx) => startStack(tx, 'shop'), 0);
    web.cluster.until(() => web.ids().length === 3);
    web.cluster.check = () => expect(web.ids().length).toBeGreaterThanOrEqual(2);
    web.cluster.pass(MINUTE);
    expect(web.images()).toEqual(good(3, 2));
  });

  test('in the middle of an update runs the good revision, also after a step back of the clock', () => {
    const web = setUp({ labels });
    web.release('good:2', NOWHERE, 1000);
    const updateStatus = { ...web.status()!, startedAtMs: web.cluster.nowMs + MINUTE };
    web.act((tx) => tx.patch('service', web.service().id, { updateStatus }), 0);
    [stop, start].forEach((each) => each(web));
    expect(web.images()).toEqual(good(2));
  });

  test('does not wait for a failed job that was rolled back after its service', () => {
    const web = setUp({ labels });
    afterMigration('fail')(web);
    web.rollBack();
    web.scale(3);
    web.act((tx) => rollbackService(tx, { service: 'migrate' }));
    [stop, start].forEach((each) => each(web));
    expect(web.images()).toEqual(good(3));
  });

  test('does not take constraints for good that were set in between', () => {
    const web = setUp({ labels });
    stop(web);
    web.release('good:1', NOWHERE);
    start(web);
    web.release('rejected');
    expect(web.images()).toEqual(good(2));
  });
});

test("a revision is good even if its tasks started in the future of the leader's clock", () => {
  const web = setUp();
  const startedAtMs = web.cluster.nowMs + 20_000;
  web.act((tx) => web.ids().forEach((id) => tx.patch('task', id, { startedAtMs })), 0);
  web.release('crash');
  expect(web.images()).toEqual(good(2));
});

test('a pending task whose spec returns does not start next to one of the last good revision', () => {
  const web = setUp({ update: { parallelism: 0, failureAction: 'continue' } }, 2);
  const { id } = web.service();
  web.cluster.patchNode('n1', { availability: 'pause' });
  web.cluster.patchNode('n2', { availability: 'pause' });
  web.crashAll();
  web.release('good:2');
  // The second revision has served in another slot.
  const { spec, specVersion } = web.service();
  web.cluster.run((tx) => updateService(tx, { service: id, spec: withImage(spec, 'good:1') }));
  web.cluster.run((tx) => tx.patch('service', id, { lastGood: { spec, specVersion } }));
  web.cluster.check = () => {
    const wanted = web.cluster.tasks(id).filter(({ desiredState }) => desiredState === 'running');
    expect(new Set(wanted.map(({ slot }) => slot)).size).toBe(wanted.length);
  };
  web.cluster.pass(1000);
  web.cluster.patchNode('n1', { availability: 'active' });
  web.cluster.pass(MINUTE);
  expect(web.images()).toEqual(good(2));
});

test('a release of a service without replicas fails with its first tasks', () => {
  const web = setUp();
  web.release('good:2');
  web.scale(0);
  web.act((tx) => updateService(tx, { service: 'web', spec: withImage(web.service().spec, 'crash') }));
  web.scale(2);
  expect([web.images(), web.status()?.state]).toEqual([good(2, 2), 'paused']);
});

test('tolerated rejections that heal together replace one task at a time', () => {
  const web = setUp({ update: { failureAction: 'continue' } });
  web.release('missing');
  web.cluster.check = () => expect(web.ids()).not.toEqual([]);
  web.cluster.images.delete('missing');
  web.cluster.pass(MINUTE);
  expect(web.images()).toEqual(['missing', 'missing']);
});

test('an automatic rollback ends the wait for a job at once', () => {
  const web = setUp({ ...AFTER_JOB, update: { failureAction: 'rollback' } });
  afterMigration('fail')(web);
  web.cluster.until(() => web.status()?.state === 'rollback_started', 61 * MINUTE);
  expect(web.service().waitingFor).toBeUndefined();
});

test("a slot whose new task fails during a user's pause returns to the good revision", () => {
  const web = setUp({ update: { failureAction: 'rollback' } });
  web.release('crash', {}, 500);
  web.act((tx) => pauseRollout(tx, { service: 'web', by: 'ana' }));
  expect(web.images()).toEqual(good(2));
  expect(web.status()).toMatchObject({ state: 'paused', pausedBy: 'ana', failure: { cause: 'task' } });
});

test('a global service falls back only on the nodes of its good revision, also after a drain', () => {
  const only = (node: string) => ({ placement: { constraints: [`node.id==${node}`] } });
  const web = setUp({ mode: { type: 'global' }, task: { container: { image: 'good:1' }, ...only('n1') } });
  web.release('missing', only('n2'));
  expect(web.cluster.describe()).not.toContain('pending');
  web.cluster.patchNode('n1', { availability: 'drain' });
  web.release('good:2', NOWHERE);
  web.cluster.patchNode('n1', { availability: 'active' });
  web.cluster.pass(11 * MINUTE);
  expect([web.images(), web.status()?.state]).toEqual([good(1), 'paused']);
});
