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

/** Tasks that ask the same of a node, because they are of one service and spec. */
export interface TaskGroup {
  readonly service: Service;
  readonly tasks: readonly Task[];
}

/** Groups tasks that have their addresses and no node, in the order of first appearance. Tasks without service are left out. */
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
 * Tasks that follow another one in their place come before those in new places: where there is not room for all, a
 * service must not lose a copy because it was asked to grow.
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
 * Assigns the tasks of a group to nodes: PENDING becomes ASSIGNED. A task for which there is none stays PENDING and
 * says why. Returns how many were left over. The groups of one transaction can share `index`.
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
      // A global service has one place on each node, whatever else is said.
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
 * Start-first, a limit of replicas per node can leave no place for the new task while the old one is there, and the old
 * one waits for the new one: such a task goes where the one is that it replaces.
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

/** The task that serves in the same place until this one does. */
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

/** Only a changed explanation is written: an unplaceable task costs nothing while nothing changes. */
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
