import { compareTaskStates, isTerminalState, type Node, type Service, type Task } from '@skep/model';
import { isFailingReadiness } from '@skep/model/readiness-check';

/** The tasks of one replica: a numbered slot of a replicated service, or one node of a global service. */
export interface Slot {
  readonly key: string;
  readonly slot: number;
  readonly nodeId?: string;
  /** Set for a sidecar, whose slots are the tasks of its target. */
  readonly targetTaskId?: string;
  /** Newest first. */
  readonly tasks: readonly Task[];
}

/** Whether the task's desired state is `running` or earlier. */
export function isActive(task: Task): boolean {
  return compareTaskStates(task.desiredState, 'running') <= 0;
}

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

/** Returns the display name of a task's slot, such as `web.2`. Global services have no slot number. */
export function slotName({ serviceName, slot }: Task): string {
  return slot === 0 ? serviceName : `${serviceName}.${String(slot)}`;
}

/** Total order, newest first. */
export function byNewest(a: Task, b: Task): number {
  return b.createdAtMs - a.createdAtMs || b.version - a.version || (a.id < b.id ? -1 : 1);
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

/** The state of a slot, as input for update and start decisions. */
export interface SlotFacts {
  readonly slot: Slot;
  /** Active tasks with the current spec. */
  readonly current: readonly Task[];
  /** Active tasks with another spec: an older one, or a newer one during a rollback. */
  readonly outdated: readonly Task[];
  /** Live tasks on reachable nodes that this plan or an earlier one has stopped. */
  readonly stopping: readonly Task[];
  /** The plan creates a task of the current revision in this slot. */
  readonly hasSuccessor: boolean;
  /** The plan creates a task of the last good revision in this slot. */
  readonly isFallingBack?: boolean;
  /** The node of the current task cannot be reached, so that task cannot take over. */
  readonly isUnconfirmed?: boolean;
  /** The last task has terminated and the restart policy does not replace it. */
  readonly isFinished: boolean;
  /** The outdated task runs on a node under disk pressure, where its replacement cannot go. */
  readonly isOnFullDisk?: boolean;
  /** All tasks of a sidecar's replica, including those that joined other tasks of the target. */
  readonly replicaTasks?: readonly Task[];
}

/** Whether a node can report that its tasks have stopped. */
export function isNodeReachable(node: Node | undefined): boolean {
  return node !== undefined && node.status.state !== 'down' && node.status.state !== 'disconnected';
}

/** Returns the tasks of a slot that are shutting down on reachable nodes. */
export function stoppingTasks(slot: Slot, node: (id: string) => Node | undefined): Task[] {
  return slot.tasks.filter(
    (task) =>
      !isActive(task) && isAlive(task) && task.nodeId !== undefined && isNodeReachable(node(task.nodeId)),
  );
}
