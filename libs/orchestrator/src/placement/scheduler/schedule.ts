import type { GenericResource } from '@skep/model';

import type { Demand } from './demand.ts';
import type { Explanation } from './explain.ts';
import type { NodeInfo } from './node-info.ts';
import type { NodeSet } from './node-set.ts';
import { Pipeline } from './pipeline.ts';
import { SpreadTree } from './spread.ts';

export interface Placement {
  readonly taskId: string;
  readonly nodeId: string;
  readonly generic: readonly GenericResource[];
}

export interface GroupResult {
  readonly placed: readonly Placement[];
  /** IDs of the unschedulable tasks, in input order. */
  readonly unplaced: readonly string[];
  /** Set if any task is unschedulable. */
  readonly explanation?: Explanation;
}

/**
 * Places a group of tasks with the same demand. Filters the nodes once, then picks the best node for each task in O(log
 * n). Reserves each placement in `nodes` immediately.
 */
export function scheduleGroup(
  nodes: NodeSet,
  demand: Demand,
  taskIds: readonly string[],
  nowMs: number,
): GroupResult {
  const pipeline = new Pipeline(nodes.withAddressHolders(demand));
  const candidates: NodeInfo[] = [];
  for (const info of nodes.all()) {
    if (demand.among?.(info.id) !== false && pipeline.accept(info)) {
      candidates.push(info);
    }
  }
  const { serviceId, spread } = demand;
  const tree = new SpreadTree(candidates, {
    serviceId,
    spread,
    nowMs,
    taskCount: taskIds.length,
    isNew: !nodes.hasTasksOf(serviceId),
  });
  const placed: Placement[] = [];
  for (const taskId of taskIds) {
    let generic: readonly GenericResource[] = [];
    const info = tree.take((best) => {
      generic = nodes.place(taskId, best, demand);
      return pipeline.stillAccepts(best);
    });
    if (info === undefined) {
      return { placed, unplaced: taskIds.slice(placed.length), explanation: pipeline.explain() };
    }
    placed.push({ taskId, nodeId: info.id, generic });
  }
  return { placed, unplaced: [] };
}

/** Validates and places a task whose node is predetermined, as in a global service. */
export function schedulePreassigned(
  nodes: NodeSet,
  demand: Demand,
  task: { readonly id: string; readonly nodeId: string },
): GroupResult {
  const info = nodes.get(task.nodeId);
  const pipeline = new Pipeline(nodes.withAddressHolders(demand));
  if (info === undefined || !pipeline.accept(info)) {
    return { placed: [], unplaced: [task.id], explanation: pipeline.explain() };
  }
  return {
    placed: [{ taskId: task.id, nodeId: info.id, generic: nodes.place(task.id, info, demand) }],
    unplaced: [],
  };
}
