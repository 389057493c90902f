import { STACK_LABEL, isTerminalState } from '@skep/model';
import type { TaskMove } from '@skep/model/rebalance';
import { rebalanceStateOf } from '@skep/orchestrator';
import { applyAutoscale } from '@skep/orchestrator/features/autoscale/autoscale';
import {
  advanceRebalance,
  cancelRebalance,
  startRebalance,
} from '@skep/orchestrator/features/rebalance/rebalance';
import { restartService, rollbackService, scaleService } from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { describe, expect, test } from 'vitest';

import { deploy, nodesOf } from './testing/cluster-helpers.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

/** Starts to rebalance six tasks from one node to three. Two of the four moves are in flight, or one with stop-first. */
function startMoves(order: 'start-first' | 'stop-first') {
  const cluster = new MiniCluster();
  const join = (nodeId: string): void => cluster.addNode(nodeId);
  join('n1');
  const id = deploy(cluster, aSpec('web', 6, { labels: { [STACK_LABEL]: 'shop' }, update: { order } }));
  cluster.until(() => cluster.running(id).length === 6);
  ['n2', 'n3'].forEach(join);
  cluster.run((tx) => startRebalance(tx, {}, cluster));
  const step = (): void => cluster.run((tx) => advanceRebalance(tx, cluster));
  const run = () => rebalanceStateOf(cluster.store.view()).run!;
  step();
  const pass = (durationMs: number): void => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 250) {
      cluster.pass(Math.min(leftMs, 250));
      step();
    }
  };
  return { cluster, id, run, pass, step, move: run().moves[0] as TaskMove };
}

type Scene = ReturnType<typeof startMoves>;

const scale = ({ cluster, id }: Scene, replicas: number) =>
  cluster.run((tx) => scaleService(tx, { service: id, replicas }));
const update = ({ cluster, id }: Scene) => cluster.run((tx) => restartService(tx, { service: id }));
const crash = ({ cluster }: Scene, taskId = '') =>
  cluster.run((tx) => tx.setTaskStatus(taskId, { state: 'failed', atMs: tx.nowMs, message: '' }));

function stopAndStart({ cluster, pass }: Scene, stoppedMs: number): void {
  cluster.run((tx) => stopStack(tx, 'shop', 'ada'));
  pass(stoppedMs);
  cluster.run((tx) => startStack(tx, 'shop'));
}

const INTERRUPTIONS: Readonly<Record<string, (scene: Scene) => unknown>> = {
  'a scale-down': (scene) => scale(scene, 1),
  'a scale to zero and back': (scene) => {
    scale(scene, 0);
    scene.pass(20);
    scale(scene, 6);
  },
  'an autoscaler decision': ({ cluster, id }) =>
    cluster.run((tx) => applyAutoscale(tx, tx.get('service', id)!, { from: 6, to: 9 })),
  'an update': update,
  'an update and its rollback': (scene) => {
    update(scene);
    scene.pass(20);
    scene.cluster.run((tx) => rollbackService(tx, { service: scene.id }));
  },
  'a drain of the source': ({ cluster }) => cluster.patchNode('n1', { availability: 'drain' }),
  'a drain of the target': ({ cluster, move }) => cluster.patchNode(move.toNodeId, { availability: 'drain' }),
  'a failure of the source': ({ cluster }) => cluster.killNode('n1', 0),
  'a failure of the target': ({ cluster, move }) => cluster.killNode(move.toNodeId, 0),
  'a failure of both nodes': ({ cluster, move }) =>
    ['n1', move.toNodeId].forEach((id) => cluster.killNode(id, 0)),
  'a crash of the old task': (scene) => crash(scene, scene.move.taskId),
  'a crash of both tasks': (scene) => [scene.move.taskId, scene.move.newTaskId].map((id) => crash(scene, id)),
  'a cancellation': ({ cluster }) => cluster.run(cancelRebalance),
  'a stack stop': (scene) => stopAndStart(scene, 2000),
  'a short stack stop': (scene) => stopAndStart(scene, 20),
};

/** Returns the states of the tasks that have not ended on ready nodes, by slot. */
function liveTasks({ cluster, id }: Scene): string[][] {
  const tx = cluster.store.view();
  const live = tx
    .tasksByService(id)
    .filter(
      ({ status, nodeId = '' }) =>
        !isTerminalState(status.state) && tx.get('node', nodeId)?.status.state !== 'down',
    );
  return [...Map.groupBy(live, ({ slot }) => slot).values()].map((tasks) =>
    tasks.map(({ desiredState, status }) => `${desiredState}/${status.state}`),
  );
}

describe.each(['start-first', 'stop-first'] as const)('with the update order %s', (order) => {
  test.each(Object.entries(INTERRUPTIONS))(
    'each slot ends with one task if a move meets %s',
    (_title, interrupt) => {
      // The new task is unassigned, starting or running. Either the reconciler or the rebalance reacts first.
      for (const afterMs of [0, 30, 1000]) {
        for (const isRebalanceFirst of [false, true]) {
          const scene = startMoves(order);
          scene.pass(afterMs);
          interrupt(scene);
          if (isRebalanceFirst) {
            scene.step();
          }
          scene.pass(60_000);
          const { mode } = scene.cluster.store.view().get('service', scene.id)!.spec;
          const length = mode.type === 'replicated' ? mode.replicas : 0;
          const context = `after ${String(afterMs)} ms:\n${scene.cluster.describe()}`;
          expect(liveTasks(scene), context).toEqual(Array.from({ length }, () => ['running/running']));
          expect(scene.run().state, context).not.toBe('running');
        }
      }
    },
  );
});

test.each([0, 30, 300, 5300])('stop-first moves never overlap, across a failover after %i ms', (afterMs) => {
  const { cluster, id, run, pass } = startMoves('stop-first');
  const counts = new Set<number>();
  cluster.check = () =>
    counts.add(cluster.view.tasksByService(id).filter(({ status }) => status.state === 'running').length);
  pass(afterMs);
  cluster.loops.stop();
  cluster.pass(10_000);
  cluster.loops.start();
  pass(30_000);
  expect(run().moves.map(({ state }) => state)).toEqual(Array.from({ length: 4 }, () => 'completed'));
  expect(counts).toEqual(new Set([5, 6]));
  expect(nodesOf(cluster, id)).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
});

test.each([0, 30, 1000, 5300])('start-first moves complete across a failover after %i ms', (afterMs) => {
  const { cluster, id, run, pass } = startMoves('start-first');
  const servingCounts = new Set<number>();
  cluster.check = () => servingCounts.add(new Set(cluster.running(id).map(({ slot }) => slot)).size);
  pass(afterMs);
  cluster.loops.stop();
  cluster.pass(10_000);
  cluster.loops.start();
  pass(30_000);
  expect(run().moves.map(({ state }) => state)).toEqual(Array.from({ length: 4 }, () => 'completed'));
  expect([...servingCounts]).toEqual([6]);
  expect(nodesOf(cluster, id)).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
});
