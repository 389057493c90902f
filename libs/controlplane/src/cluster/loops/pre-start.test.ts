import { START_AFTER_LABEL, isTerminalState, type ServiceSpec, type Task, type Service } from '@skep/model';
import { imageDigestOf, recordImageDigest } from '@skep/orchestrator';
import { resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

const WEB = { service: 'web' };
const SETTLE_MS = 30_000;
const SUCCEEDS = { endsAs: 'complete', runsMs: 1000 } as const;

/** A release whose steps have the given images. */
function release(image: string, steps: string[], changes: Partial<ServiceSpec> = {}): ServiceSpec {
  const hooks = { preStart: steps.map((step) => ({ image: step })) };
  return aSpec('web', 2, {
    ...changes,
    task: { ...changes.task, container: { ...changes.task?.container, image, hooks } },
  });
}

const DIGEST = `sha256:${'1'.repeat(64)}`;

/** Records a digest for the current spec, as the first node that prepares it would. */
function resolveTag(tx: WriteTx, { id, spec }: Service): void {
  recordImageDigest(
    tx,
    { ...tx.tasksByService(id)[0]!, spec: spec.task },
    { digest: DIGEST, state: 'preparing' },
  );
}

function start(first = release('v1', ['a'])) {
  const cluster = setUp();
  const view = () => cluster.store.view();
  cluster.images
    .set('a', SUCCEEDS)
    .set('b', SUCCEEDS)
    .set('slow', { ...SUCCEEDS, runsMs: 80_000 });
  cluster.images
    .set('bad', { endsAs: 'failed' })
    .set('absent', { endsAs: 'rejected', reason: 'image.notfound' });
  const steps = new Map<string, Task>();
  const alive = () =>
    view()
      .list('task')
      .filter(({ oneOff, status }) => oneOff && !isTerminalState(status.state));
  let overlap = 0;
  cluster.check = () => {
    alive().forEach((task) => steps.set(task.id, task));
    overlap = Math.max(overlap, alive().length);
  };
  const act = (command: (tx: WriteTx) => unknown): void => {
    cluster.run(command);
    cluster.pass(SETTLE_MS);
    expect(overlap).toBeLessThan(2);
  };
  const service = (name = 'web') => view().byName('service', name)!;
  deploy(cluster, first);
  cluster.pass(SETTLE_MS);
  return {
    cluster,
    act,
    alive,
    service,
    update: (spec: ServiceSpec) => act((tx) => updateService(tx, { ...WEB, spec })),
    ran: () => [...steps.values()].map(({ spec }) => spec.container.image).join(' '),
    serving: () =>
      cluster
        .running(service().id)
        .map(({ spec }) => spec.container.image)
        .join(' '),
  };
}

test('the steps run once and in order, before an old task stops', () => {
  const { cluster, update, ran, serving, service } = start();
  const before = cluster.running(service().id);
  update(release('v2', ['b', 'slow']));
  expect(cluster.running(service().id)).toEqual(before);
  cluster.pass(90_000);
  expect([ran(), serving()]).toEqual(['a b slow', 'v2 v2']);
  expect(service().preStart).toMatchObject({ state: 'succeeded', steps: [{ step: 1 }, { step: 2 }] });
});

test.each<[string, (tx: WriteTx) => unknown, string]>([
  ['a restart', (tx) => restartService(tx, WEB), 'v2 v2'],
  ['scaling', (tx) => scaleService(tx, { ...WEB, replicas: 3 }), 'v2 v2 v2'],
  ['the same spec', (tx) => updateService(tx, { ...WEB, spec: release('v2', ['b']) }), 'v2 v2'],
  ['a rollback', (tx) => rollbackService(tx, WEB), 'v1 v1'],
  [
    'a rollback to a revision',
    (tx) => updateService(tx, { ...WEB, spec: release('v1', ['a']), origin: 'rollback' }),
    'v1 v1',
  ],
])('%s runs no step', (_name, command, images) => {
  const { act, update, ran, serving } = start();
  update(release('v2', ['b']));
  act(command);
  expect([ran(), serving()]).toEqual(['a b', images]);
});

test.each<[string, (tx: WriteTx) => unknown]>([
  ['resuming', (tx) => resumeRollout(tx, { ...WEB, by: 'ann' })],
  ['deploying again', (tx) => updateService(tx, { ...WEB, spec: release('v2', ['b', 'bad', 'a']) })],
])('a failed step pauses the update, and %s continues at that step', (_name, retry) => {
  const { cluster, act, update, ran, serving, service } = start();
  update(release('v2', ['b', 'bad', 'a']));
  cluster.killNode(cluster.running(service().id)[0]!.nodeId!);
  cluster.pass(SETTLE_MS);
  expect([ran(), serving()]).toEqual(['a b bad', 'v1 v1']);
  const failure = { cause: 'preStart', taskId: service().preStart?.steps[1]?.taskId };
  expect(service().updateStatus).toMatchObject({ state: 'paused', failure });
  cluster.images.set('bad', SUCCEEDS);
  act(retry);
  expect([ran(), serving()]).toEqual(['a b bad bad a', 'v2 v2']);
});

test.each([
  ['rollback', 'bad', 'a bad', 'rollback_completed'],
  ['rollback', 'absent', 'a absent absent absent', 'rollback_completed'],
  ['continue', 'bad', 'a bad', 'paused'],
] as const)(
  'the failure action %s keeps the old release after the step "%s"',
  (failureAction, step, steps, state) => {
    const { update, ran, serving, service } = start();
    update(release('v2', [step], { update: { failureAction } }));
    expect([ran(), serving(), service().updateStatus?.state]).toEqual([steps, 'v1 v1', state]);
    expect(service().preStart?.state).toBe('failed');
  },
);

test('deploying the serving spec after a failure runs no step', () => {
  const { update, ran, service } = start();
  update(release('v2', ['bad']));
  update(release('v1', ['a']));
  expect([ran(), service().updateStatus?.state]).toEqual(['a bad', 'completed']);
});

test.each<ServiceSpec['mode']>([
  { type: 'replicated', replicas: 3 },
  { type: 'global' },
  { type: 'replicated-job', maxConcurrent: 3, totalCompletions: 3 },
])('a failed first deploy in the mode $type blocks dependents until it is deployed again', (mode) => {
  const spec = release('v1', ['bad'], { mode });
  const { cluster, update, ran, serving, service } = start(spec);
  deploy(cluster, aSpec('proxy', 1, { labels: { [START_AFTER_LABEL]: 'web:started' } }));
  cluster.pass(SETTLE_MS);
  expect([serving(), service('proxy').waitingFor?.failure?.cause]).toEqual(['', 'failed']);
  cluster.images.set('bad', SUCCEEDS);
  update(spec);
  expect([ran(), serving(), service('proxy').waitingFor]).toEqual(['bad bad', 'v1 v1 v1', undefined]);
});

test.each([[false], [true]])(
  'a fix under the same tag runs all steps with its new digest (first deploy: %s)',
  (isFirst) => {
    const spec = release('v2', ['b', 'bad']);
    const { act, update, ran, service } = start(isFirst ? spec : release('v1', []));
    if (!isFirst) {
      update(spec);
    }
    act((tx) => resolveTag(tx, service()));
    update(spec);
    expect([ran(), imageDigestOf(service())]).toEqual(['b bad b bad', undefined]);
  },
);

test('a restart keeps the digest whose steps have run', () => {
  const { act, ran, service } = start();
  act((tx) => resolveTag(tx, service()));
  act((tx) => restartService(tx, WEB));
  expect([ran(), imageDigestOf(service())]).toEqual(['a', DIGEST]);
});

test('a release whose steps failed is no rollback target', () => {
  const { act, update } = start(release('v1', ['bad']));
  update(release('v2', ['a']));
  expect(() => act((tx) => rollbackService(tx, WEB))).toThrow('previous spec that has run');
});

test('the steps wait for the dependencies', () => {
  const { cluster, act, update, ran, serving } = start();
  deploy(cluster, aSpec('db', 1, { task: { container: { image: 'bad' } } }));
  update(release('v2', ['b'], { labels: { [START_AFTER_LABEL]: 'db:healthy' } }));
  expect(ran()).toBe('a');
  act((tx) => updateService(tx, { service: 'db', spec: aSpec('db', 1) }));
  expect([ran(), serving()]).toEqual(['a b', 'v2 v2']);
});

test.each([
  ['b', 'v2 v2'],
  ['bad', 'v1 v1'],
])('a release without replicas defers its step "%s"', (step, images) => {
  const { act, update, ran, serving } = start();
  update(release('v2', [step], { mode: { type: 'replicated', replicas: 0 } }));
  expect(ran()).toBe('a');
  act((tx) => scaleService(tx, { ...WEB, replicas: 2 }));
  expect([ran(), serving()]).toEqual([`a ${step}`, images]);
});

test('a step runs on the node of the volume', () => {
  const task = {
    container: { image: '', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] },
  };
  const first = release('v1', [], { task: { ...task, placement: { constraints: ['node.id==n3'] } } });
  const { act, update, alive } = start(first);
  act((tx) => scaleService(tx, { ...WEB, replicas: 0 }));
  update(release('v2', ['slow'], { task }));
  expect(alive()).toMatchObject([{ nodeId: 'n3' }]);
});

test.each([
  [60_000, 'v2 v2', 'completed'],
  [620_000, 'v1 v1', 'paused'],
])('an image that appears after %i ms ends in %s', (delayMs, images, state) => {
  const { cluster, update, serving, service } = start();
  update(release('v2', ['absent']));
  cluster.pass(delayMs);
  cluster.images.set('absent', SUCCEEDS);
  cluster.pass(SETTLE_MS);
  expect([serving(), service().updateStatus?.state]).toEqual([images, state]);
});

test.each([
  [{}, 60_000, 'rollback_completed'],
  [{ 'skep.update.deadline': '5m' }, 60_000, 'completed'],
  [{ 'skep.update.deadline': '5m' }, 340_000, 'rollback_completed'],
])(
  'with automatic rollback and labels %j, an image that is %i ms late ends in %s',
  (labels, delayMs, state) => {
    const { cluster, update, service } = start();
    update(release('v2', ['absent'], { labels, update: { failureAction: 'rollback' } }));
    cluster.pass(delayMs);
    cluster.images.set('absent', SUCCEEDS);
    cluster.pass(2 * SETTLE_MS);
    expect(service().updateStatus?.state).toBe(state);
  },
);

test('a newer release lets a running step finish, and skips the remaining ones', () => {
  const { cluster, update, ran, alive, serving } = start();
  update(release('v2', ['slow', 'bad']));
  update(release('v3', ['b']));
  expect(alive()).toMatchObject([{ desiredState: 'running' }]);
  cluster.pass(60_000);
  expect([ran(), serving()]).toEqual(['a slow b', 'v3 v3']);
});

test.each<[string, (tx: WriteTx) => unknown]>([
  ['a rollback', (tx) => rollbackService(tx, WEB)],
  ['a removal', (tx) => removeService(tx, 'web')],
])('%s stops a running step', (_name, command) => {
  const { act, update, alive } = start();
  update(release('v2', ['endless']));
  expect(alive()).toHaveLength(1);
  act(command);
  expect(alive()).toEqual([]);
});

test('a step is stopped at the deadline, in a first deploy and in an update', () => {
  const labels = { 'skep.update.deadline': '10s' };
  const { update, alive, service } = start(release('v1', ['endless'], { labels }));
  const outcome = [[], { state: 'failed', message: 'pre_start step 1 timed out after 10s' }];
  expect([alive(), service().preStart]).toMatchObject(outcome);
  update(release('v2', ['endless'], { labels }));
  expect([alive(), service().preStart]).toMatchObject(outcome);
});

const NO_NODE = {
  task: { container: { image: 'v1' }, placement: { constraints: ['node.labels.zone==none'] } },
};

test.each<[string, string[], Partial<ServiceSpec>, ServiceSpec | undefined, RegExp]>([
  ['a step without a node', ['b'], NO_NODE, undefined, /step 1 has not started.*constraint/],
  ['a step without its image', ['absent'], {}, undefined, /step 1 failed/],
  ['a dependency without a node', [], {}, aSpec('db', 1, NO_NODE), /waiting for db: .*constraint/],
  [
    "a dependency's step",
    [],
    {},
    release('v1', ['absent'], { name: 'db' }),
    /waiting for db: .*step 1 failed/,
  ],
])('a rollback at the deadline keeps the reason of %s', (_, steps, changes, dependency, reason) => {
  const { cluster, update, service } = start();
  if (dependency !== undefined) {
    deploy(cluster, dependency);
  }
  const labels = { 'skep.update.deadline': '10s', [START_AFTER_LABEL]: 'db' };
  update(release('v2', steps, { ...changes, labels, update: { failureAction: 'rollback' } }));
  expect(service().spec.task.container.image).toBe('v1');
  expect(service().updateStatus?.failure?.message).toMatch(reason);
});

test.each([false, true])(
  'a step on a lost node blocks others until the node is off (service recreated: %s)',
  (isRecreated) => {
    const { cluster, act, update, ran, alive, serving, service } = start();
    update(release('v2', ['endless']));
    const nodeId = alive()[0]!.nodeId!;
    cluster.killNode(nodeId);
    cluster.images.set('endless', SUCCEEDS);
    if (isRecreated) {
      act((tx) => removeService(tx, 'web'));
      deploy(cluster, release('v2', ['endless']));
    }
    cluster.pass(SETTLE_MS);
    expect(ran()).toBe('a endless');
    expect(service().preStart?.message).toContain(`--powered-off ${nodeId}`);
    cluster.killNode(nodeId, 0, { state: 'down', isPoweredOff: true });
    cluster.pass(SETTLE_MS);
    expect([ran(), serving()]).toEqual(['a endless endless', 'v2 v2']);
  },
);

test.each([
  [[{ perReplica: true }, {}], 'step 2 runs once, before any replica'],
  [[{ workingDir: 'app' }], 'use an absolute path'],
])('rejects the steps %j', (preStart, message) => {
  expect(() => start(aSpec('web', 1, { task: { container: { image: 'v1', hooks: { preStart } } } }))).toThrow(
    message,
  );
});
