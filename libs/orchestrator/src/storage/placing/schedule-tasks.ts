import { isDeepEqual, defined } from '@skep/kernel';
import {
  serviceOfTask,
  isServingTask,
  isSidecar,
  type Service,
  type Task,
  type TaskReason,
  type Volume,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { claimsOf } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { targetTaskOf } from '../../core/tasks/sidecars.ts';
import { isRunning, isActive } from '../../core/tasks/slot.ts';
import { alternatesOf, stopsFirst } from '../../placement/scheduler/alternates.ts';
import { demandOf, type Demand } from '../../placement/scheduler/demand.ts';
import type { Explanation } from '../../placement/scheduler/explain.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { placementGate } from '../../placement/scheduler/placement-gate.ts';
import { mayRestart, restartOf } from '../../placement/scheduler/restarts.ts';
import { scheduleGroup, schedulePreassigned, type GroupResult } from '../../placement/scheduler/schedule.ts';
import { VolumeIndex } from '../copies/volume-index.ts';
import { withServiceName } from './fit.ts';
import { placeWithVolumes, type PlaceContext } from './place.ts';
import {
  currentSidecarTasks,
  hasAllSidecarTasks,
  pinnedReasonOf,
  sidecarWaitOf,
  withSidecars,
} from './sidecar-demand.ts';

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
      groups.set(key, { service: serviceOfTask(service, task), tasks: [task] });
    }
  }
  return [...groups.values()].map((group) => ({ ...group, tasks: replacementsFirst(tx, group.tasks) }));
}

/** Sorts replacements before tasks in new slots, so that a scale-up cannot cost a replica when capacity is short. */
function replacementsFirst(tx: ReadTx, tasks: readonly Task[]): readonly Task[] {
  const [first] = tasks;
  if (first === undefined || first.slot === 0 || tasks.length === 1) {
    return tasks;
  }
  const replacedSlots = new Set<number>();
  for (const slot of new Set(tasks.map((task) => task.slot))) {
    if (tx.tasksBySlot(first.serviceId, slot).length > 1) {
      replacedSlots.add(slot);
    }
  }
  return [...tasks].sort((a, b) => Number(replacedSlots.has(b.slot)) - Number(replacedSlots.has(a.slot)));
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
  const waitOf = placementGate(tx, group.service);
  const tasks: Task[] = [];
  // A sidecar may have been placed with its target since the groups were formed.
  const pending = group.tasks.filter(
    ({ id, targetTaskId }) => targetTaskId === undefined || tx.get('task', id)?.status.state === 'pending',
  );
  for (const task of pending) {
    const explanation =
      task.targetTaskId === undefined ? waitOf(task) : sidecarWaitOf(index, group.service, task);
    if (explanation === undefined) {
      tasks.push(task);
    } else {
      recordUnschedulable(tx, task.id, { explanation, reason: explanation.reason });
    }
  }
  const { spec } = group.service;
  const place = isSidecar(spec) || tx.sidecarsOf(spec.name).length > 0 ? placeTogether : placeGroup;
  return pending.length - tasks.length + place(tx, nodes, { ...group, tasks }, index);
}

/** Places a sidecar on its target's node, and a target directly before its sidecars, so that no other task takes their capacity. */
function placeTogether(
  tx: WriteTx,
  nodes: NodeSet,
  { service, tasks }: TaskGroup,
  index: VolumeIndex,
): number {
  let unplaced = 0;
  for (const task of tasks) {
    const pinned = defined<Task>({ ...task, nodeId: targetTaskOf(tx, task)?.nodeId ?? task.nodeId });
    if (!hasAllSidecarTasks(tx, task) || placeGroup(tx, nodes, { service, tasks: [pinned] }, index) > 0) {
      unplaced += 1;
    } else {
      groupTasks(tx, currentSidecarTasks(tx, task)).forEach((each) => scheduleTasks(tx, nodes, each, index));
    }
  }
  return unplaced;
}

function placeGroup(tx: WriteTx, nodes: NodeSet, group: TaskGroup, index: VolumeIndex): number {
  const [first] = group.tasks;
  if (first === undefined) {
    return 0;
  }
  const demand = withSidecars(index, demandOf(tx, group.service, first), currentSidecarTasks(tx, first));
  const alternates = alternatesOf(tx, group.tasks);
  const inPlace = <T>(task: Task, place: () => T): T =>
    nodes.ignoring(alternates.get(task.id) ?? [], 'all', place);
  // With a per-node limit, a task may replace only the task in its slot.
  const uncounted = demand.maxReplicasPerNode === 0 ? [...new Set([...alternates.values()].flat())] : [];
  return nodes.ignoring(uncounted, 'count', () => {
    if (claimsOf(group.service, first).length > 0) {
      const context = { index, nodes, service: group.service, demand, nowMs: tx.nowMs };
      return group.tasks.filter((task) => !inPlace(task, () => scheduleWithVolumes(tx, context, task)))
        .length;
    }
    // Tasks that need nothing of an alternate are placed as one batch, which is faster.
    const isSingle = ({ id }: Task): boolean => alternates.has(id) && occupiesCapacity(demand);
    const results = [
      ...group.tasks
        .filter(isSingle)
        .flatMap((task) => inPlace(task, () => placeBatch(tx, nodes, demand, [task]))),
      ...placeBatch(
        tx,
        nodes,
        demand,
        group.tasks.filter((task) => !isSingle(task)),
      ),
    ];
    results.forEach((result) => writeResult(tx, result));
    return results.reduce((count, { unplaced }) => count + unplaced.length, 0);
  });
}

const occupiesCapacity = ({
  nanoCpus,
  memoryBytes,
  generic,
  hostPorts,
  maxReplicasPerNode,
}: Demand): boolean => nanoCpus + memoryBytes + generic.length + hostPorts.length + maxReplicasPerNode > 0;

function placeBatch(
  tx: WriteTx,
  nodes: NodeSet,
  demand: Demand,
  tasks: readonly Task[],
): readonly GroupResult[] {
  const unassigned = tasks.filter(({ nodeId }) => nodeId === undefined);
  const results: GroupResult[] = [];
  if (unassigned.length > 0) {
    const ids = unassigned.map(({ id }) => id);
    results.push(
      ...colocateWithReplaced(tx, nodes, { demand, result: scheduleGroup(nodes, demand, ids, tx.nowMs) }),
    );
  }
  for (const { id, nodeId, cause } of tasks) {
    if (nodeId !== undefined) {
      // A global service has one task per node, so the per-node limit does not apply.
      const maxReplicasPerNode = cause === 'move' ? demand.maxReplicasPerNode : 0;
      results.push(schedulePreassigned(nodes, { ...demand, maxReplicasPerNode }, { id, nodeId }));
    }
  }
  return results.flatMap((result) => withRestarts(tx, nodes, { demand, result }));
}

/** Each slot has its own bindings, so these tasks are placed one by one. Returns whether the task got a node. */
function scheduleWithVolumes(tx: WriteTx, context: PlaceContext, task: Task): boolean {
  const { index, demand } = context;
  const isReplacement = demand.maxReplicasPerNode > 0 && predecessorOf(tx, task) !== undefined;
  const effectiveDemand = isReplacement
    ? { ...demand, maxReplicasPerNode: demand.maxReplicasPerNode + 1 }
    : demand;
  // A task that still serves with its data is not traded for one without.
  const isHandover = isLeavingNode(task) && tx.tasksBySlot(task.serviceId, task.slot).some(isServingTask);
  const effective = { ...context, demand: effectiveDemand, ...(isHandover ? { canFailOver: false } : {}) };
  const first = placeWithVolumes(effective, task);
  const restart = mayRestart(demand, first.explanation?.reason.code) ? restartOf(tx, task) : undefined;
  const { abandoned = [], ...result } =
    restart === undefined
      ? first
      : placeWithVolumes({ ...effective, demand: { ...effectiveDemand, restart } }, task);
  index.write(tx);
  writeResult(tx, result);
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
 * Places a start-first replacement on the node of the task that it replaces, one over the per-node limit. Otherwise the
 * update could deadlock: the new task waits for capacity, and the old task waits for the new one.
 */
function colocateWithReplaced(
  tx: WriteTx,
  nodes: NodeSet,
  { demand, result }: { readonly demand: Demand; readonly result: GroupResult },
): readonly GroupResult[] {
  if (demand.maxReplicasPerNode === 0 || result.unplaced.length === 0) {
    return [result];
  }
  const colocated = result.unplaced.flatMap((id) => {
    const nodeId = predecessorOf(tx, tx.get('task', id))?.nodeId;
    const attempt =
      nodeId === undefined
        ? undefined
        : schedulePreassigned(
            nodes,
            { ...demand, maxReplicasPerNode: demand.maxReplicasPerNode + 1 },
            { id, nodeId },
          );
    return attempt === undefined || attempt.unplaced.length > 0 ? [] : [attempt];
  });
  const placed = new Set(colocated.flatMap((attempt) => attempt.placed.map(({ taskId }) => taskId)));
  return [{ ...result, unplaced: result.unplaced.filter((id) => !placed.has(id)) }, ...colocated];
}

/** Places the tasks that only fit on the node where their slot ran before. */
function withRestarts(
  tx: WriteTx,
  nodes: NodeSet,
  { demand, result }: { readonly demand: Demand; readonly result: GroupResult },
): readonly GroupResult[] {
  if (!mayRestart(demand, result.explanation?.reason.code)) {
    return [result];
  }
  const placed = result.unplaced.flatMap((id) => {
    const task = tx.get('task', id);
    const restart = task && restartOf(tx, task);
    const maxReplicasPerNode = task?.nodeId === undefined ? demand.maxReplicasPerNode : 0;
    return restart === undefined
      ? []
      : schedulePreassigned(nodes, { ...demand, maxReplicasPerNode, restart }, { id, nodeId: restart.nodeId })
          .placed;
  });
  const ids = new Set(placed.map(({ taskId }) => taskId));
  return [
    { ...result, unplaced: result.unplaced.filter((id) => !ids.has(id)) },
    { placed, unplaced: [] },
  ];
}

/** Whether a task is to replace an incumbent because of that task's node. */
const isLeavingNode = ({ isChallenger, cause }: Task): boolean => isChallenger === true && cause !== 'update';

/** Returns the running task alongside which `task` starts in its slot, and whose node it may share. */
function predecessorOf(tx: WriteTx, task: Task | undefined): Task | undefined {
  return task === undefined ||
    isLeavingNode(task) ||
    (task.desiredState === 'ready' && stopsFirst(tx, task.serviceId))
    ? undefined
    : tx
        .tasksBySlot(task.serviceId, task.slot)
        .find((other) => other.id !== task.id && isActive(other) && isRunning(other));
}

function writeResult(tx: WriteTx, result: GroupResult): void {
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
    result.unplaced.forEach((taskId) => recordUnschedulable(tx, taskId, { explanation, reason }));
  }
}

/** Writes the explanation only if it changed, so that an unschedulable task causes no repeated writes. */
function recordUnschedulable(
  tx: WriteTx,
  taskId: string,
  { explanation, reason: cause }: { readonly explanation: Explanation; readonly reason: TaskReason },
): void {
  const task = tx.get('task', taskId);
  const reason = (task && pinnedReasonOf(tx, task, explanation)) ?? cause;
  if (task?.status.err === explanation.text && isDeepEqual(task.status.reason, reason)) {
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
