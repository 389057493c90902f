import type { Service, Task } from '@skep/model';
import { constraintsOf } from '@skep/model/constraint';
import type { WriteTx } from '@skep/store';

import { eligibleNodes } from '../../core/rollout/reconcile-global.ts';
import { unfitCauseOf } from '../../core/tasks/node-fitness.ts';
import { rolloutPolicy } from '../../core/tasks/rollout-policy.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';
import { isAlive, isActive } from '../../core/tasks/slot.ts';
import { isTaskCurrent, specChange } from '../../core/tasks/spec-change.ts';
import { allowedNodes } from '../../placement/quota/project-nodes.ts';
import { demandOf } from '../../placement/scheduler/demand.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { schedulePreassigned } from '../../placement/scheduler/schedule.ts';
import { onePerSlot } from './one-per-slot.ts';

/** The predicted effect of a service change on its tasks, given the current cluster state. */
export interface Forecast {
  readonly started: number;
  readonly restarted: number;
  readonly stopped: number;
  /** Tasks that cannot be scheduled, and the scheduler's explanation. */
  readonly waiting?: { readonly tasks: number; readonly because: string };
}

export function forecastGlobal(
  tx: WriteTx,
  before: Service | undefined,
  after: Service,
  nodes: NodeSet,
): Forecast {
  const constraints = constraintsOf(after.spec.task.placement);
  const existing = [...tasksByNode(tx, before, after, nodes)];
  const staying = existing.filter(
    ([nodeId]) => unfitCauseOf(tx.get('node', nodeId), constraints) === undefined,
  );
  const filled = new Set(staying.map(([nodeId]) => nodeId));
  const added = eligibleNodes(targetServiceOf(tx, after.spec) ?? after, allowedNodes(tx, after)).filter(
    ({ id }) => !filled.has(id),
  );
  const demand = demandOf(tx, after, { spec: after.spec.task });
  let because = '';
  const tryPlace = (nodeId: string): boolean => {
    const { unplaced, explanation } = schedulePreassigned(nodes, demand, {
      id: `new/${after.id}/${nodeId}`,
      nodeId,
    });
    because = explanation?.text ?? because;
    return unplaced.length === 0;
  };
  const started = added.filter(({ id }) => tryPlace(id)).length;
  const { parallelism, order } = rolloutPolicy(after);
  let restarted = 0;
  let stuck = 0;
  for (const [nodeId, task] of staying) {
    const isOutdated =
      task === undefined
        ? before !== undefined && specChange(before.spec, after.spec) === 'replace'
        : !isTaskCurrent(after, task);
    // Unschedulable tasks block the rest of the update.
    if (!isOutdated || (parallelism > 0 && stuck >= parallelism)) {
      continue;
    }
    if (task !== undefined && order === 'stop-first') {
      nodes.unplace(task.id);
    }
    const isNextPlaced = tryPlace(nodeId);
    stuck += isNextPlaced ? 0 : 1;
    restarted += isNextPlaced ? 1 : 0;
  }
  const waiting = added.length - started + stuck;
  return {
    started,
    restarted,
    // Tasks leave their nodes only when the service runs elsewhere.
    stopped:
      staying.length + started === 0 && after.lastGood !== undefined ? 0 : existing.length - staying.length,
    ...(waiting === 0 ? {} : { waiting: { tasks: waiting, because } }),
  };
}

/** Returns each node's task, or undefined if not created yet. A job's completed tasks count until it runs again. */
function tasksByNode(
  tx: WriteTx,
  before: Service | undefined,
  after: Service,
  nodes: NodeSet,
): ReadonlyMap<string, Task | undefined> {
  if (before === undefined) {
    return new Map();
  }
  const isSameRun = before.jobIteration !== undefined && before.jobIteration === after.jobIteration;
  const all = tx.tasksByService(before.id);
  const present = all.filter(
    (task) =>
      (isActive(task) && isAlive(task) && task.status.state !== 'pending') ||
      (isSameRun && task.status.state === 'complete' && task.jobIteration === after.jobIteration),
  );
  return all.length === 0
    ? new Map(eligibleNodes(before, allowedNodes(tx, before)).map(({ id }) => [id, undefined]))
    : new Map(onePerSlot(present, after, nodes).map((task) => [task.nodeId ?? '', task]));
}
