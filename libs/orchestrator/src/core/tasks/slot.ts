import {
  compareTaskStates,
  isActiveTask,
  isTerminalState,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import { isFailingReadiness } from '@skep/model/readiness-check';

/** The tasks of one replica: a numbered slot of a replicated service, or one node of a global service. */
export interface Slot {
  readonly key: string;
  readonly slot: number;
  readonly nodeId?: string;
  /** Set for a sidecar, whose slots are the tasks of its target. */
  readonly targetTaskId?: string;
  /** Set for a job, whose runs each have their own slots. */
  readonly jobIteration?: number;
  /** Newest first. */
  readonly tasks: readonly Task[];
  /** Tasks outside the slot that are stopping, and that its tasks must not overlap with. */
  readonly predecessors?: readonly Task[];
  /** Its tasks are prepared, but must not start yet. */
  readonly isWaiting?: boolean;
}

export const isActive: (task: Task) => boolean = isActiveTask;

/** Whether the task's container may still exist. */
export function isAlive(task: Pick<Task, 'status'>): boolean {
  return !isTerminalState(task.status.state);
}

/** Whether the task has terminated and is kept only as history. */
export const isRetired = (task: Task): boolean => !isActive(task) && !isAlive(task);

/** Whether the task has terminated and is marked for removal. Clients still see it briefly; the reconciler does not. */
export const isGone = (task: Task): boolean => task.desiredState === 'remove' && !isAlive(task);

/** Whether a task is history from before the last start of its stack. */
export const predatesStop = ({ resumedAtMs = 0 }: Service, task: Task): boolean =>
  task.isInterrupted === true || (!isActive(task) && task.createdAtMs < resumedAtMs);

export const isRunning = (task: Task): boolean => task.status.state === 'running';

/** Whether a task runs and fills its slot: it is ready, is a standby, or has no readiness check. */
export const isAvailable = (task: Task): boolean => isRunning(task) && !isFailingReadiness(task);

export const isRunningFor = (task: Task, durationMs: number, nowMs: number): boolean =>
  isAvailable(task) && (task.startedAtMs ?? 0) + durationMs <= nowMs;

/** Whether a task's node has accepted it, and it has not terminated. */
export const isPrepared = (task: Task): boolean =>
  isAlive(task) && compareTaskStates(task.status.state, 'ready') >= 0;

export const isAssigned = (task: Task): boolean => compareTaskStates(task.status.state, 'assigned') >= 0;

/** Reports arrive late, so a task may be healthy as soon as its node is allowed to start it. */
export const mayBeRunning = (task: Task): boolean =>
  task.desiredState === 'running' && isAssigned(task) && isAlive(task);

/** Returns the display name of a task's slot, such as `web.2`. Global services have no slot number. */
export function slotName({ serviceName, slot }: Task): string {
  return slot === 0 ? serviceName : `${serviceName}.${String(slot)}`;
}

/** Orders the tasks of a slot, newest first. */
export function byNewest(a: Task, b: Task): number {
  return (b.attempt ?? 0) - (a.attempt ?? 0) || (a.id < b.id ? -1 : 1);
}

/** Groups tasks by slot number, in ascending order. The input is nearly sorted, so sorting is cheaper than a map. */
export function slotsByNumber(tasks: readonly Task[]): Slot[] {
  const slots: Slot[] = [];
  let members: Task[] = [];
  for (const task of tasks.toSorted((a, b) => a.slot - b.slot || byNewest(a, b))) {
    if (members[0]?.slot === task.slot) {
      members.push(task);
    } else {
      members = [task];
      slots.push({ key: String(task.slot), slot: task.slot, tasks: members });
    }
  }
  return slots;
}

/** Groups tasks by node, in order of node ID. */
export function slotsByNode(tasks: readonly Task[]): Slot[] {
  const byNode = new Map<string, Task[]>();
  for (const task of tasks) {
    const members = byNode.get(task.nodeId ?? '');
    if (members === undefined) {
      byNode.set(task.nodeId ?? '', [task]);
    } else {
      members.push(task);
    }
  }
  return [...byNode]
    .map(([key, members]) => ({ key, slot: 0, nodeId: key, tasks: members.sort(byNewest) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Whether a node can report that its tasks have stopped. */
export function isNodeReachable(node: Node | undefined): boolean {
  return node !== undefined && node.status.state !== 'down' && node.status.state !== 'disconnected';
}

/** Returns the tasks on reachable nodes that a task of the slot has to wait for. */
export function stoppingTasks(slot: Slot, node: (id: string) => Node | undefined): Task[] {
  const isStopping = (task: Task): boolean =>
    !isActive(task) && isAlive(task) && isNodeReachable(node(task.nodeId ?? ''));
  return [...slot.tasks.filter(isStopping), ...(slot.predecessors ?? [])];
}
