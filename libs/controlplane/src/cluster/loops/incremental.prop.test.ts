import { Prng, isSwarmError } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { START_AFTER_LABEL, type ServiceSpec, type Task } from '@skep/model';
import { AddressAllocator } from '@skep/orchestrator';
import {
  createService,
  rollbackService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import type { Planned } from '@skep/store';
import { expect, test } from 'vitest';

import { runPass } from './reconcile-pass.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';
import { WakeTimes } from './wake-times.ts';
import { WorkQueue } from './work-queue.ts';

const SEEDS = Number(process.env['SEEDS'] ?? testSize({ gate: 4, soak: 300 }));
/** In these runs, an old task starts after its update has begun. */
const REGRESSION_SEEDS = [8, 244];
/** In this run, the order becomes stop-first while a replacement starts. */
const STOP_FIRST_SEED = 211;
/** The loops have repeated two rejected passes after this time. */
const BACKOFF_MS = 100;
const NAMES = ['db', 'web'];
const NODES = ['n1', 'n2', 'n3', 'n4'];

/** Returns what a new leader would write, apart from the placement of waiting tasks. */
function planInFull(cluster: MiniCluster, exceptId = ''): Planned<unknown>['actions'] {
  const work = new WorkQueue();
  work.rebuild(cluster.view);
  work.isRetryDue = false;
  work.services.delete(exceptId);
  const context = { work, createMax: 1000, wakeTimes: new WakeTimes(), allocator: new AddressAllocator() };
  return cluster.store.plan(
    (tx) => runPass(tx, { ...context, monotonicMs: 0, newId: cluster.newId, onProblem: () => undefined }),
    cluster,
  ).actions;
}

/** Until a release has started, it polls its dependency, so its next step may still be due. */
function missedActions(cluster: MiniCluster): Planned<unknown>['actions'] {
  const { id = '', specVersion } = cluster.view.byName('service', 'web') ?? {};
  const isWaiting = !cluster.running(id).some((task) => task.specVersion === specVersion);
  return planInFull(cluster, isWaiting ? id : undefined);
}

/**
 * No pass follows the intermediate states of a start. If the order becomes stop-first while a replacement starts, a full
 * pass would stop the old task a moment before the next incremental one does.
 */
const isStopFirstPending = ({ view }: MiniCluster): boolean =>
  view
    .list('task')
    .some(
      (task) =>
        task.desiredState === 'running' &&
        task.status.state === 'ready' &&
        view.get('service', task.serviceId)?.spec.update?.order === 'stop-first' &&
        view
          .tasksBySlot(task.serviceId, task.slot)
          .some((old) => old.specVersion < task.specVersion && old.desiredState === 'running'),
    );

const describeTasks = (tasks: readonly Task[]): string[] =>
  tasks.map(({ slot, specVersion, desiredState }) => [slot, specVersion, desiredState].join(' ')).sort();

type Variant = 'replicated' | 'global' | 'limited per node';

function randomSpec(prng: Prng, name: string, variant: Variant): ServiceSpec {
  const spec = replicatedSpec(prng, name);
  if (variant === 'global') {
    const constraints = prng.pick([[], [], ['node.id!=n1'], ['node.id==n1']]);
    return { ...spec, mode: { type: 'global' }, task: { ...spec.task, placement: { constraints } } };
  }
  return variant === 'replicated'
    ? spec
    : { ...spec, task: { ...spec.task, placement: { maxReplicasPerNode: prng.pick([1, 2, 4]) } } };
}

function replicatedSpec(prng: Prng, name: string): ServiceSpec {
  return aSpec(name, 1 + prng.nextInt(8), {
    task: { container: { image: 'good:1' }, restart: { delayNs: prng.pick([0, 1e9, 5e9]) } },
    labels: name === 'web' ? { [START_AFTER_LABEL]: 'db' } : {},
    update: {
      parallelism: prng.pick([0, 1, 3]),
      delayNs: prng.pick([0, 1e9]),
      monitorNs: prng.pick([0, 1e9]),
      failureAction: prng.pick(['pause', 'continue', 'rollback']),
      order: prng.pick(['start-first', 'stop-first']),
    },
  });
}

/** A scale-up must create the same tasks as a full pass. */
function scaleUp(cluster: MiniCluster, service: string, added: number): void {
  const { id = '', spec } = cluster.view.byName('service', service) ?? {};
  const replicas = added + (spec?.mode.type === 'replicated' ? spec.mode.replicas : 0);
  const { updateStatus, lastGood } = cluster.run((tx) => scaleService(tx, { service, replicas }));
  const expected = planInFull(cluster).flatMap((action) => (action.op === 'put' ? (action.o as Task) : []));
  const isCommitted = cluster.passesToReject === 0;
  const known = new Set(cluster.view.tasksByService(id).map((task) => task.id));
  cluster.pass(0);
  // An unproven release continues in further passes.
  if (isCommitted && updateStatus === undefined && lastGood === undefined) {
    const created = cluster.view.tasksByService(id).filter((task) => !known.has(task.id));
    expect(describeTasks(created)).toEqual(
      describeTasks(expected.filter(({ serviceId }) => serviceId === id)),
    );
  }
}

function act(cluster: MiniCluster, prng: Prng, variant: Variant): void {
  const [service, nodeId] = [prng.pick(NAMES), prng.pick(NODES)];
  const tasks = cluster.running(cluster.view.byName('service', service)?.id ?? '');
  const image = prng.pick(['good:2', 'good:3', 'good:4', 'bad:1', 'crash:1']);
  const failTask = (): unknown =>
    tasks.length > 0 &&
    cluster.run((tx) =>
      tx.setTaskStatus(prng.pick(tasks).id, { state: 'failed', atMs: tx.nowMs, message: '' }),
    );
  prng.pick<() => unknown>([
    () => scaleUp(cluster, service, 1),
    () => scaleUp(cluster, service, 1 + prng.nextInt(4)),
    () => cluster.run((tx) => scaleService(tx, { service, replicas: prng.nextInt(8) })),
    () =>
      cluster.run((tx) =>
        updateService(tx, { service, spec: withImage(randomSpec(prng, service, variant), image) }),
      ),
    () => prng.chance(0.3) && cluster.run((tx) => rollbackService(tx, { service })),
    failTask,
    failTask,
    () => cluster.patchNode(nodeId, { availability: prng.pick(['active', 'active', 'drain']) }),
    () =>
      cluster.silent.has(nodeId)
        ? cluster.reviveNode(nodeId)
        : prng.chance(0.3) && cluster.killNode(nodeId, 10),
  ])();
}

const seeds = Array.from({ length: SEEDS }, (_, index) => index + 1);
const runsOf = (variant: Variant, list: readonly number[]) => list.map((seed) => [variant, seed] as const);

test.each([
  ...runsOf('replicated', [...new Set([...seeds, ...REGRESSION_SEEDS])]),
  ...runsOf('global', seeds),
  ...runsOf('limited per node', [...new Set([...seeds, STOP_FIRST_SEED])]),
])('incremental passes leave nothing for a full pass to do: %s, seed %i', (variant, seed) => {
  const prng = new Prng(seed);
  const cluster = new MiniCluster(seed, { createMax: prng.pick([2, 200]) });
  // The loops are then idle whenever the clock stops.
  cluster.commitMs = 0;
  cluster.images.set('bad:1', { endsAs: 'failed' }).set('crash:1', { endsAs: 'failed', runsMs: 700 });
  NODES.forEach((id) => cluster.addNode(id));
  NAMES.forEach((name) => cluster.run((tx) => createService(tx, randomSpec(prng, name, variant), cluster)));
  cluster.pass(0);
  for (let step = 0; step < 60; step += 1) {
    const isRejecting = prng.chance(0.2);
    cluster.passesToReject = isRejecting ? prng.pick([1, 1, 2]) : 0;
    try {
      act(cluster, prng, variant);
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
    }
    cluster.pass(prng.pick([0, 25, 70, 600, 1500, 6000]));
    cluster.passesToReject = 0;
    cluster.pass(isRejecting ? BACKOFF_MS : 0);
    if (variant === 'limited per node' && isStopFirstPending(cluster)) {
      cluster.until(() => !isStopFirstPending(cluster));
      cluster.pass(0);
    }
    expect(missedActions(cluster), `step ${String(step)}`).toEqual([]);
  }
});
