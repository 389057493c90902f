import { isDeepEqual } from '@skep/kernel';
import type { Service, Task, TaskReason, Volume } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { restartNodeOf } from './disk-pressure.ts';
import { demandOf, type Demand } from './scheduler/demand.ts';
import type { Explanation } from './scheduler/explain.ts';
import { withServiceName } from './scheduler/fit.ts';
import type { NodeSet } from './scheduler/node-set.ts';
import { scheduleGroup, schedulePreassigned, type GroupResult } from './scheduler/schedule.ts';
import { isRunning, isWanted } from './slot.ts';
import { nodeTitle } from './upgrade/control.ts';
import { claimsOf } from './volumes/claims.ts';
import { placeWithVolumes, type PlaceContext } from './volumes/place.ts';
import { VolumeIndex } from './volumes/volume-index.ts';

/** Tasks with the same service and spec version, and therefore the same scheduling requirements. */
export interface TaskGroup {
  readonly service: Service;
  readonly tasks: readonly Task[];
}

/** Groups pending tasks, in order of first appearance. Skips tasks whose service does not exist. */
export function groupTasks(tx: ReadTx, tasks: Iterable<Task>): TaskGroup[] {
  const groups = new Map<string, { service: Service; tasks: Task[] }>();
  for (const task of tasks) {
    const key = `${task.serviceId}/${String(task.specVersion)}`;
    const group = groups.get(key);
    if (group !== undefined) {
      group.tasks.push(task);
      continue;
    }
    const service = tx.get('service', task.serviceId);
    if (service !== undefined) {
      groups.set(key, { service, tasks: [task] });
    }
  }
  return [...groups.values()].map((group) => ({ ...group, tasks: followersFirst(tx, group.tasks) }));
}

/**
 * Sorts replacements before tasks in new slots, so that a scale-up cannot cost a service a replica when capacity is
 * short.
 */
function followersFirst(tx: ReadTx, tasks: readonly Task[]): readonly Task[] {
  const [first] = tasks;
  if (first === undefined || tasks.length === 1) {
    return tasks;
  }
  const followed = new Set<number>();
  for (const slot of new Set(tasks.map((task) => task.slot))) {
    if (tx.tasksBySlot(first.serviceId, slot).length > 1) {
      followed.add(slot);
    }
  }
  return [...tasks].sort((a, b) => Number(followed.has(b.slot)) - Number(followed.has(a.slot)));
}

/**
 * Assigns the tasks of a group to nodes, moving them from PENDING to ASSIGNED. An unschedulable task stays PENDING and
 * its status records why. Returns the number of unschedulable tasks. The groups of one transaction can share `index`.
 */
export function scheduleTasks(
  tx: WriteTx,
  nodes: NodeSet,
  group: TaskGroup,
  index = new VolumeIndex(tx),
): number {
  const [first] = group.tasks;
  if (first === undefined) {
    return 0;
  }
  const demand = demandOf(group.service, first);
  if (claimsOf(group.service, first).length > 0) {
    const context = { index, nodes, service: group.service, demand, nowMs: tx.nowMs };
    return group.tasks.filter((task) => !scheduleWithVolumes(tx, context, task)).length;
  }
  const free = group.tasks.filter(({ nodeId }) => nodeId === undefined);
  const results: GroupResult[] = [];
  if (free.length > 0) {
    const ids = free.map(({ id }) => id);
    results.push(
      ...besideReplaced(tx, nodes, { demand, result: scheduleGroup(nodes, demand, ids, tx.nowMs) }),
    );
  }
  for (const { id, nodeId } of group.tasks) {
    if (nodeId !== undefined) {
      // A global service has one task per node, so the per-node limit does not apply.
      results.push(schedulePreassigned(nodes, { ...demand, maxReplicasPerNode: 0 }, { id, nodeId }));
    }
  }
  let left = 0;
  for (const result of results.flatMap((each) => withRestarts(tx, nodes, { demand, result: each }))) {
    write(tx, result);
    left += result.unplaced.length;
  }
  return left;
}

/** Each slot has its own bindings, so these tasks are placed one by one. Returns whether the task got a node. */
function scheduleWithVolumes(tx: WriteTx, context: PlaceContext, task: Task): boolean {
  const { index, demand } = context;
  const isBeside = demand.maxReplicasPerNode > 0 && replacedBy(tx, task) !== undefined;
  const own = isBeside ? { ...demand, maxReplicasPerNode: demand.maxReplicasPerNode + 1 } : demand;
  const first = placeWithVolumes({ ...context, demand: own }, task);
  const restartsOn = first.explanation?.reason.code === 'sched.disk' ? restartNodeOf(tx, task) : undefined;
  const { abandoned = [], ...result } =
    restartsOn === undefined ? first : placeWithVolumes({ ...context, demand: { ...own, restartsOn } }, task);
  index.write(tx);
  write(tx, result);
  for (const { nodeId } of result.placed) {
    abandoned.forEach((copy) => recordFailover(tx, task, { copy, nodeId }));
  }
  return result.placed.length > 0;
}

function recordFailover(
  tx: WriteTx,
  { serviceId, serviceName }: Task,
  { copy, nodeId }: { readonly copy: Volume; readonly nodeId: string },
): void {
  const node = nodeTitle(tx, nodeId);
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'volume.failover',
    severity: 'error',
    target: { kind: 'service', id: serviceId, name: serviceName },
    message: `${serviceName} starts on ${node} without the data of volume ${copy.name}, which is on ${copy.nodeName}`,
    attributes: { volume: copy.name, from: copy.nodeName, node },
  });
}

/**
 * Places a start-first replacement on the node of the task that it replaces, ignoring the per-node limit. Otherwise the
 * update could deadlock: the new task waits for capacity, and the old task waits for the new one.
 */
function besideReplaced(
  tx: WriteTx,
  nodes: NodeSet,
  { demand, result }: { readonly demand: Demand; readonly result: GroupResult },
): readonly GroupResult[] {
  if (demand.maxReplicasPerNode === 0 || result.unplaced.length === 0) {
    return [result];
  }
  const besides = result.unplaced.flatMap((id) => {
    const nodeId = replacedBy(tx, tx.get('task', id))?.nodeId;
    const beside =
      nodeId === undefined
        ? undefined
        : schedulePreassigned(nodes, { ...demand, maxReplicasPerNode: 0 }, { id, nodeId });
    return beside === undefined || beside.unplaced.length > 0 ? [] : [beside];
  });
  const placed = new Set(besides.flatMap((beside) => beside.placed.map(({ taskId }) => taskId)));
  return [{ ...result, unplaced: result.unplaced.filter((id) => !placed.has(id)) }, ...besides];
}

/** Places the tasks that only fit on the node under disk pressure where their slot ran before. */
function withRestarts(
  tx: WriteTx,
  nodes: NodeSet,
  { demand, result }: { readonly demand: Demand; readonly result: GroupResult },
): readonly GroupResult[] {
  if (result.explanation?.reason.code !== 'sched.disk') {
    return [result];
  }
  const placed = result.unplaced.flatMap((id) => {
    const task = tx.get('task', id);
    const nodeId = task && restartNodeOf(tx, task);
    const maxReplicasPerNode = task?.nodeId === undefined ? demand.maxReplicasPerNode : 0;
    return nodeId === undefined
      ? []
      : schedulePreassigned(nodes, { ...demand, maxReplicasPerNode, restartsOn: nodeId }, { id, nodeId })
          .placed;
  });
  const ids = new Set(placed.map(({ taskId }) => taskId));
  return [
    { ...result, unplaced: result.unplaced.filter((id) => !ids.has(id)) },
    { placed, unplaced: [] },
  ];
}

/** Returns the running task that `task` replaces in its slot. */
function replacedBy(tx: WriteTx, task: Task | undefined): Task | undefined {
  return task === undefined
    ? undefined
    : tx
        .tasksBySlot(task.serviceId, task.slot)
        .find((other) => other.id !== task.id && isWanted(other) && isRunning(other));
}

function write(tx: WriteTx, result: GroupResult): void {
  for (const { taskId, nodeId, generic } of result.placed) {
    tx.patch('task', taskId, {
      nodeId,
      ...(generic.length > 0 ? { assignedGenericResources: [...generic] } : {}),
    });
    const reason = tx.get('task', taskId)?.status.reason;
    tx.setTaskStatus(taskId, {
      state: 'assigned',
      atMs: tx.nowMs,
      message: 'scheduler assigned task to node',
      ...(reason?.code === 'run.crashloop' ? { reason } : {}),
    });
  }
  const { explanation } = result;
  if (explanation !== undefined) {
    const reason = withServiceName(tx, explanation.reason);
    result.unplaced.forEach((taskId) => sayPending(tx, taskId, { explanation, reason }));
  }
}

/** Writes the explanation only if it changed, so that an unschedulable task causes no repeated writes. */
function sayPending(
  tx: WriteTx,
  taskId: string,
  { explanation, reason }: { readonly explanation: Explanation; readonly reason: TaskReason },
): void {
  const status = tx.get('task', taskId)?.status;
  if (status?.err === explanation.text && isDeepEqual(status.reason, reason)) {
    return;
  }
  tx.setTaskStatus(taskId, {
    state: 'pending',
    atMs: tx.nowMs,
    message: 'pending task scheduling',
    err: explanation.text,
    reason,
  });
}
