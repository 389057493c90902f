import { Prng } from '@skep/kernel';
import { type ServiceSpec, type Task, type TaskStatus } from '@skep/model';
import type { TaskMove } from '@skep/model/rebalance';
import { describe, expect, test } from 'vitest';

import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { populate } from '../../testing/populate.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { createService, updateService } from '../services/service.ts';
import { planAutomatic, rebalanceStateOf } from './automatic.ts';
import { planRebalance } from './plan.ts';
import {
  advanceRebalance,
  cancelRebalance,
  startRebalance,
  startRun,
  updateRebalanceSettings,
} from './rebalance.ts';

const HOUR_MS = 3_600_000;
/** After these rounds, the new task of a move runs, or is prepared, and has not taken over. */
const UNTIL_RUNNING = 1;
const replicas = (
  count: number,
  order: 'start-first' | 'stop-first' = 'start-first',
): Partial<ServiceSpec> => ({
  mode: { type: 'replicated', replicas: count },
  update: { order },
});

/** All tasks start on node `a`, and then `b` and `c` return. */
class Skewed extends VolumeCluster {
  constructor(...specs: ServiceSpec[]) {
    super();
    ['b', 'c'].forEach((id) => this.setNode(id, 'drain'));
    this.deploy(...specs);
    ['b', 'c'].forEach((id) => this.setNode(id, 'ready'));
  }

  get moves(): readonly TaskMove[] {
    return rebalanceStateOf(this.view).run?.moves ?? [];
  }

  step(): void {
    this.run((tx) => advanceRebalance(tx, this));
  }

  start(): void {
    this.run((tx) => startRebalance(tx, {}, this));
    this.step();
  }

  finish(): void {
    for (let round = 0; round < 20 && rebalanceStateOf(this.view).run?.state === 'running'; round += 1) {
      this.settle();
      this.step();
    }
  }

  setStatus(id: string | undefined, status: Partial<TaskStatus>): void {
    this.run((tx) =>
      tx.setTaskStatus(id ?? '', { state: 'running', atMs: tx.nowMs, message: '', ...status }),
    );
  }

  /** Runs an automatic rebalance in which every new task fails. Returns the number of planned moves. */
  failAutomatic(): number {
    const moves = planAutomatic(this.view, this.nowMs);
    this.run((tx) => startRun(tx, { id: this.newId(), isAutomatic: true, moves }));
    this.step();
    this.moves.forEach(({ newTaskId }) => this.setStatus(newTaskId, { state: 'failed' }));
    this.step();
    this.settle();
    return moves.length;
  }
}

describe('a move', () => {
  test('stops the old task only after the new one has run for the monitor period', () => {
    const cluster = new Skewed(aSpec('web', replicas(3)));
    cluster.start();
    const { taskId = '', newTaskId } = { ...cluster.moves[0] };
    cluster.setStatus(newTaskId, { state: 'running' });
    cluster.step();
    // The period has passed, but the node has yet to confirm the task.
    cluster.settle(1);
    expect(cluster.view.get('task', taskId)?.desiredState).toBe('running');
    cluster.finish();
    expect(cluster.nodesOf('web').sort()).toEqual(['a', 'b', 'c']);
    expect(cluster.events()).toEqual(['task.moved', 'task.moved']);
  });

  test.each<Partial<TaskStatus>>([{ state: 'failed' }])(
    'keeps the old task if the new one reports %j',
    (status) => {
      const cluster = new Skewed(aSpec('web', replicas(2)));
      const before = [...cluster.tasksBySlot('web').values()];
      cluster.start();
      cluster.settle(UNTIL_RUNNING);
      cluster.setStatus(cluster.moves[0]?.newTaskId, status);
      cluster.finish();
      cluster.settle();
      expect(cluster.moves).toMatchObject([{ state: 'failed' }]);
      expect(cluster.view.list('task')).toEqual(before);
    },
  );

  test('keeps the new task if the old one fails, even when it is cancelled', () => {
    const cluster = new Skewed(aSpec('web', replicas(2)));
    cluster.start();
    cluster.settle(UNTIL_RUNNING);
    cluster.setStatus(cluster.moves[0]?.taskId, { state: 'failed' });
    cluster.change(cancelRebalance);
    expect(cluster.tasksBySlot('web').get('2')?.id).toBe(cluster.moves[0]?.newTaskId);
  });

  describe('whose nodes stop matching', () => {
    const start = (...nodeIds: string[]): Skewed => {
      const task = {
        container: { image: 'sample' },
        placement: { constraints: ['node.labels.tier != typo'] },
      };
      const cluster = new Skewed(aSpec('web', { ...replicas(2), task }));
      cluster.start();
      cluster.settle(UNTIL_RUNNING);
      const spec = { role: 'worker', availability: 'active', labels: { tier: 'typo' } } as const;
      cluster.change((tx) => nodeIds.map((id) => tx.patch('node', id, { spec })));
      return cluster;
    };
    const desiredStates = ({ moves: [move], view }: Skewed) =>
      [move?.taskId, move?.newTaskId].map((id = '') => view.get('task', id)?.desiredState);

    test('keeps the old task if no node matches', () => {
      const cluster = start('a', 'b', 'c');
      cluster.finish();
      expect(desiredStates(cluster)[0]).toBe('running');
    });

    test('keeps the old task if the target does not match', () => {
      const cluster = start('b', 'c');
      cluster.finish();
      expect(cluster.moves).toMatchObject([{ state: 'failed', reason: 'targetUnavailable' }]);
      expect(desiredStates(cluster)[0]).toBe('running');
    });
  });

  test('is undone by a cancellation', () => {
    const cluster = new Skewed(aSpec('web', replicas(6)));
    const before = cluster.view.list('task');
    cluster.start();
    expect(cluster.moves.map(({ state }) => state)).toEqual(['starting', 'starting', 'pending', 'pending']);
    cluster.settle(UNTIL_RUNNING);
    expect(cluster.change(cancelRebalance).state).toBe('cancelled');
    expect(cluster.view.list('task')).toEqual(before);
  });

  test('gives way to an update', () => {
    const cluster = new Skewed(aSpec('web', replicas(2)));
    cluster.start();
    const spec = aSpec('web', { ...replicas(2), task: { container: { image: 'other' } } });
    cluster.run((tx) => updateService(tx, { service: 'web', spec }));
    expect(planRebalance(cluster.view).staying).toMatchObject([{ reason: 'updating' }]);
    cluster.finish();
    expect(cluster.moves).toMatchObject([{ state: 'skipped' }]);
    expect(cluster.nodesOf('web')).toHaveLength(2);
  });

  test('is rejected if the confirmed plan is outdated', () => {
    const cluster = new Skewed(aSpec('web', replicas(2)));
    expect(cluster.errorOf((tx) => startRebalance(tx, { moves: [] }, cluster))).toMatch(
      /^failed_precondition/,
    );
  });
});

describe('a stop-first move', () => {
  const start = (): Skewed => {
    const cluster = new Skewed(aSpec('web', replicas(3, 'stop-first')));
    cluster.start();
    return cluster;
  };

  test('keeps the old task if the new node rejects the new one', () => {
    const cluster = start();
    cluster.setStatus(cluster.moves[0]?.newTaskId, { state: 'rejected' });
    cluster.finish();
    expect(cluster.moves).toMatchObject([{ state: 'failed' }, { reason: 'earlierFailure' }]);
    expect(cluster.view.get('task', cluster.moves[0]?.taskId ?? '')?.desiredState).toBe('running');
  });

  test('fails if the new task exits after the old one has stopped, and no other replica follows', () => {
    const cluster = start();
    cluster.settle(3);
    cluster.step();
    expect(cluster.moves).toMatchObject([{ state: 'stopping' }, { state: 'pending' }]);
    cluster.setStatus(cluster.moves[0]?.newTaskId, { state: 'failed' });
    cluster.finish();
    expect(cluster.moves).toMatchObject([{ state: 'failed' }, { reason: 'earlierFailure' }]);
    expect(cluster.nodesOf('web')).toHaveLength(3);
  });

  test('that fails does not refill the slot on the same node', () => {
    const cluster = start();
    cluster.settle(3);
    cluster.step();
    const { newTaskId = '', toNodeId, serviceId } = cluster.moves[0]!;
    const nodes = NodeSet.fromStore(cluster.view);
    cluster.setStatus(newTaskId, { state: 'failed' });
    const failed = cluster.view.get('task', newTaskId);
    nodes.syncTask(newTaskId, failed);
    expect(nodes.get(toNodeId)?.hasFailedOften(serviceId, failed!.status.atMs)).toBe(true);
  });

  test('stops nothing while another replica is down', () => {
    const cluster = start();
    cluster.settle(UNTIL_RUNNING);
    cluster.setStatus(cluster.moves[1]?.taskId, { state: 'failed' });
    cluster.settle(1);
    cluster.step();
    expect(cluster.moves[0]).toMatchObject({ state: 'skipped', reason: 'degraded' });
    expect(cluster.view.get('task', cluster.moves[0]?.taskId ?? '')?.desiredState).toBe('running');
  });
});

describe('the automatic mode', () => {
  test('waits for stable nodes, and keeps the hourly budget', () => {
    const cluster = new Skewed(aSpec('web', replicas(6)));
    expect(planAutomatic(cluster.view, cluster.nowMs + HOUR_MS)).toEqual([]);
    cluster.run((tx) => updateRebalanceSettings(tx, { isAutomatic: true, maxPerHour: 1, stableMs: HOUR_MS }));
    expect(planAutomatic(cluster.view, cluster.nowMs)).toEqual([]);
    cluster.nowMs += HOUR_MS;
    const moves = planAutomatic(cluster.view, cluster.nowMs);
    cluster.run((tx) => startRun(tx, { id: 'run', isAutomatic: true, moves }));
    cluster.finish();
    expect(cluster.moves).toMatchObject([{ state: 'completed' }]);
    expect(planAutomatic(cluster.view, cluster.nowMs)).toEqual([]);
    expect(planAutomatic(cluster.view, cluster.nowMs + HOUR_MS)).toHaveLength(1);
  });

  test('counts the failures of one rebalance once', () => {
    const cluster = new Skewed(aSpec('web', replicas(3)));
    cluster.run((tx) => updateRebalanceSettings(tx, { isAutomatic: true, stableMs: 0 }));
    expect(cluster.failAutomatic()).toBe(2);
    expect(planAutomatic(cluster.view, cluster.nowMs + HOUR_MS)).toHaveLength(2);
  });

  test('backs off after a failure, and gives up after three', () => {
    const cluster = new Skewed(aSpec('web', replicas(2)));
    cluster.run((tx) => updateRebalanceSettings(tx, { isAutomatic: true, stableMs: 0 }));
    const counts = [0, 0, 1, 2, 100].map((hours) => {
      cluster.nowMs += hours * HOUR_MS;
      return cluster.failAutomatic();
    });
    expect(counts).toEqual([1, 0, 1, 1, 0]);
  });
});

describe('a task stays', () => {
  const task = (container: object): Partial<ServiceSpec> => ({
    task: { container: { image: 'sample', ...container } },
  });
  test.each<[string, ServiceSpec]>([
    ['volume', withMounts('x', [mount('data')], { labels: { 'skep.rebalance': 'true' } })],
    ['volume', withMounts('x', [{ type: 'volume', target: '/data' }])],
    ['hostData', withMounts('x', [mount('/srv', { type: 'bind' })])],
    ['optedOut', aSpec('x', { labels: { 'skep.rebalance': 'false' } })],
    ['singleton', aSpec('x')],
    ['singleton', aSpec('x', { update: { order: 'stop-first' } })],
    [
      'standby',
      aSpec('x', { labels: { 'skep.readiness.command': 'a', 'skep.readiness.standby-exit-code': '3' } }),
    ],
    ['identity', aSpec('x', task({ hostname: 'db-{{.Task.Slot}}' }))],
    ['global', aSpec('x', { mode: { type: 'global' } })],
  ])('with the reason %s', (reason, spec) => {
    const pinned = aSpec('pinned', { ...replicas(4), labels: { 'skep.rebalance': 'false' } });
    const plan = planRebalance(new Skewed(spec, pinned).view);
    expect(plan.moves).toEqual([]);
    expect(plan.staying.at(-1)).toMatchObject({ service: 'x', reason });
  });

  test('if its service becomes a stop-first singleton after the plan', () => {
    const pinned = aSpec('pinned', { ...replicas(4), labels: { 'skep.rebalance': 'false' } });
    const cluster = new Skewed(aSpec('x', replicas(1)), pinned);
    cluster.run((tx) => startRebalance(tx, {}, cluster));
    cluster.run((tx) =>
      updateService(tx, { service: 'x', spec: aSpec('x', { update: { order: 'stop-first' } }) }),
    );
    cluster.step();
    expect(cluster.moves).toMatchObject([{ service: 'x', state: 'skipped', reason: 'singleton' }]);
    expect(cluster.moves[0]?.newTaskId).toBeUndefined();
  });

  test('if it has written to an anonymous volume', () => {
    const cluster = new Skewed(aSpec('web', replicas(2)));
    cluster.view
      .list('task')
      .forEach(({ id, slot }) =>
        cluster.setStatus(id, { localData: [`web.${String(slot)}.anonymous.data`] }),
      );
    expect(planRebalance(cluster.view)).toMatchObject({ moves: [], staying: [{ reason: 'volume' }] });
  });

  test('and an invalid label is rejected', () => {
    const store = new TestStore();
    const spec = aSpec('x', { labels: { 'skep.rebalance': 'no' } });
    expect(store.errorOf((tx) => createService(tx, spec, store))).toContain('use "true" or "false"');
  });
});

function randomSpec(random: Prng, index: number): ServiceSpec {
  return aSpec(`s${String(index)}`, {
    ...replicas(random.pick([1, 1, 2, 3, 7])),
    labels: { 'skep.rebalance': String(random.chance(0.85)) },
    task: {
      container: { image: 'sample' },
      resources: { reservations: { nanoCpus: random.pick([0, 0, 1e9, 2e9]) } },
      placement: {
        constraints: random.chance(0.3) ? ['node.labels.zone!=1'] : [],
        preferences: random.chance(0.4) ? [{ spread: 'node.labels.zone' }] : [],
        maxReplicasPerNode: random.pick([0, 0, 2]),
      },
    },
  });
}

function assertFits(tasks: readonly Task[], task: Task | undefined, zone: string | undefined): void {
  const cpusOf = (each?: Task): number => each?.spec.resources?.reservations?.nanoCpus ?? 0;
  const { constraints = [], maxReplicasPerNode = 0 } = task?.spec.placement ?? {};
  const siblings = tasks.filter(({ serviceId }) => serviceId === task?.serviceId);
  expect(cpusOf(task) === 0 || tasks.reduce((sum, each) => sum + cpusOf(each), 0) <= 4e9).toBe(true);
  expect(constraints.length === 0 || zone !== '1').toBe(true);
  expect(maxReplicasPerNode === 0 || siblings.length <= maxReplicasPerNode).toBe(true);
  expect(task?.labels?.['skep.rebalance']).toBe('true');
}

describe('a plan', () => {
  test('respects the filters and reaches a fixed point', () => {
    let total = 0;
    for (let seed = 1; seed <= 150; seed += 1) {
      const random = new Prng(seed);
      const nodeCount = 2 + random.nextInt(7);
      const used = 1 + random.nextInt(nodeCount);
      const specs = Array.from({ length: 1 + random.nextInt(8) }, (_, index) => randomSpec(random, index));
      const store = populate(nodeCount, specs, () => random.nextInt(used));
      const { moves, nodes } = planRebalance(store.view);
      store.run((tx) => moves.map(({ taskId, toNodeId }) => tx.patch('task', taskId, { nodeId: toNodeId })));
      const { view } = store;
      for (const { taskId, toNodeId } of moves) {
        assertFits(
          view.tasksByNode(toNodeId),
          view.get('task', taskId),
          view.get('node', toNodeId)?.spec.labels?.['zone'],
        );
      }
      expect(nodes.map(({ after }) => after)).toEqual(nodes.map(({ id }) => view.tasksByNode(id).length));
      expect(planRebalance(view).moves, `seed ${String(seed)}`).toEqual([]);
      total += moves.length;
    }
    expect(total).toBeGreaterThan(300);
  });

  test.each(['one service', 'one-replica services'])('makes the fewest moves for %s', (kind) => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const random = new Prng(seed);
      const [nodeCount, count] = [2 + random.nextInt(6), 1 + random.nextInt(20)];
      const singles = Array.from({ length: count }, (_, index) => aSpec(`s${String(index)}`, replicas(1)));
      const specs = kind === 'one service' ? [aSpec('web', replicas(count))] : singles;
      const { moves, nodes } = planRebalance(
        populate(nodeCount, specs, () => random.nextInt(1 + random.nextInt(nodeCount))).view,
      );
      const shareOf = (rank: number): number =>
        Math.floor(count / nodeCount) + Number(rank < count % nodeCount);
      const sorted = (key: 'before' | 'after'): number[] =>
        nodes.map((node) => node[key]).sort((a, b) => b - a);
      expect(sorted('after')).toEqual(nodes.map((_, rank) => shareOf(rank)));
      expect(moves).toHaveLength(
        sorted('before').reduce((sum, load, rank) => sum + Math.max(0, load - shareOf(rank)), 0),
      );
    }
  });

  test('prefers an even spread over zones to an even spread over nodes', () => {
    const placement = { preferences: [{ spread: 'node.labels.zone' }] };
    const spec = aSpec('web', { ...replicas(6), task: { container: { image: 'sample' }, placement } });
    const { nodes } = planRebalance(populate(4, [spec], () => 0).view);
    expect(nodes.map(({ after }) => after)).toEqual([1, 2, 2, 1]);
  });
});
