import { taskNameOf, type Node, type Task, type UpgradeReport } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { nameOfNode } from '../../core/tasks/node-name.ts';
import type { ObservedCluster, ObservedNode } from './advance.ts';
import { versionOfNode } from './plan.ts';

/** Tasks younger than this are not monitored, because they may fail for unrelated reasons. */
const SETTLED_MS = 30_000;
const FAILED: ReadonlySet<string> = new Set(['failed', 'rejected', 'orphaned']);

/** The leader's in-memory state, which is not in the store. */
export interface UpgradeLeaderState {
  readonly nowMs: number;
  readonly reportOf: (nodeId: string) => (UpgradeReport & { readonly atMs: number }) | undefined;
  readonly holds: (digest: string) => boolean;
  readonly isBehind: (nodeId: string) => boolean;
}

/** Builds the input of a reconcile pass from the store and the leader's state. */
export function observeCluster(tx: ReadTx, leader: UpgradeLeaderState): ObservedCluster {
  const { reportOf, holds, isBehind, nowMs } = leader;
  const isHealthy = ({ id, manager }: Node): boolean =>
    manager?.reachability === 'reachable' && !isBehind(id);
  return {
    node: (nodeId): ObservedNode | undefined => {
      const node = tx.get('node', nodeId);
      return node === undefined
        ? undefined
        : {
            name: nameOfNode(node),
            isReady: node.status.state === 'ready',
            version: versionOfNode(node),
            manager:
              node.manager === undefined
                ? undefined
                : { isLeader: node.manager.isLeader, isHealthy: isHealthy(node) },
            taskIds: tx
              .tasksByNode(nodeId)
              .filter((task) => task.oneOff === undefined && hasSettled(task, nowMs))
              .map(({ id }) => id),
            report: reportOf(nodeId),
          };
    },
    unhealthyManagers: tx
      .list('node')
      .filter((node) => node.manager !== undefined && !isHealthy(node))
      .map(nameOfNode),
    holds,
    failureOf: (taskId) => {
      const task = tx.get('task', taskId);
      return task !== undefined && FAILED.has(task.status.state)
        ? `${taskNameOf(task)}: ${task.status.err ?? task.status.message}`
        : undefined;
    },
  };
}

function hasSettled({ status, desiredState, lostAtMs, startedAtMs }: Task, nowMs: number): boolean {
  return (
    status.state === 'running' &&
    desiredState === 'running' &&
    lostAtMs === undefined &&
    startedAtMs !== undefined &&
    nowMs - startedAtMs >= SETTLED_MS
  );
}
