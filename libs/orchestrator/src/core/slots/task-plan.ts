import {
  type GoodRevision,
  type Node,
  type Service,
  type Task,
  type TaskReason,
  type UpdateStatus,
} from '@skep/model';

import type { RevisionFields } from '../revisions/revisions.ts';
import type { UnfitCause } from '../tasks/node-fitness.ts';

/** What a task inherits from the one that it follows. */
export interface Inheritance extends Pick<Task, 'restarts' | 'loop' | 'startAfterMs'> {
  /** Why the task does not start immediately. */
  readonly reason?: TaskReason | undefined;
}

export interface NewTask
  extends Inheritance, Pick<Task, 'slot' | 'cause' | 'isChallenger' | 'targetTaskId' | 'jobIteration'> {
  /** Set for global services and for moves. The scheduler validates this node and never chooses another. */
  readonly nodeId?: string | undefined;
  /** A `ready` task is prepared, and starts once {@link TaskPlan.start} lists it. */
  readonly desiredState: 'running' | 'ready';
  /** That of the last good revision, or by default of the current one. */
  readonly specVersion?: number;
}

export interface StopTask {
  readonly taskId: string;
  /** `shutdown` keeps the task as history; `remove` deletes it. */
  readonly desiredState: 'shutdown' | 'remove';
  /** See `Task.isInterrupted`. */
  readonly isInterrupted?: boolean;
  /** Added to the status that the agent last reported. */
  readonly reason?: TaskReason | undefined;
}

interface TaskNote {
  readonly taskId: string;
  readonly reason: TaskReason;
}

/** The remainder of a scale-up: `count` slots after `afterSlot`. */
export interface PendingScaleUp {
  readonly afterSlot: number;
  readonly count: number;
}

export interface PlannedEvent {
  readonly action: string;
  readonly severity: 'info' | 'warning' | 'error';
  readonly message: string;
  readonly taskId?: string;
  readonly attributes?: Readonly<Record<string, string>>;
}

/** A decision about the service itself. A plan that has one changes no task, and the next pass follows at once. */
export interface Ruling {
  readonly updateStatus?: UpdateStatus;
  readonly fields?: RevisionFields;
  /** The revision that an automatic rollback restores. */
  readonly rollbackTo?: GoodRevision | undefined;
  readonly event?: PlannedEvent;
}

/** The changes that bring a service's tasks to the desired state. A pass only adds to it, and `applyTaskPlan` writes it. */
export interface TaskPlan {
  ruling?: Ruling;
  readonly create: NewTask[];
  readonly stop: StopTask[];
  /** Tasks whose desired state changes from `ready` to `running`. */
  readonly start: string[];
  /** Challengers that become the incumbents of their slots. */
  readonly promote: string[];
  /** Tasks whose nodes are asked for a proof. */
  readonly prove: string[];
  /** Tasks that leave their slots without a stop, and those that return; see `Task.lostAtMs`. */
  readonly lose: TaskNote[];
  readonly adopt: string[];
  /** Why prepared tasks do not start. Added to the status that the agent last reported. */
  readonly explain: TaskNote[];
  /** When the next pass is due, even if nothing changes: by slot key, and for {@link ROLLOUT} and {@link SERVICE}. */
  readonly wakes: Map<string, number>;
  /** A batch limit was reached, so another pass must follow immediately. */
  hasMore?: boolean;
  /** Set if the only remaining work is to add slots. */
  growth?: PendingScaleUp;
  /** A scale-up continues after this slot. Absent if it has to refill emptied slots first. */
  filledUpToSlot?: number | undefined;
  /** A change of one slot can affect the plan for another, apart from a rollout. */
  hasLinkedSlots?: boolean;
  readonly events: PlannedEvent[];
}

/** Maximum number of tasks stopped in one pass, so that removing a huge service does not starve others. */
export const STOP_MAX = 1_000;

/** The key of the rollout's next step, which needs only its progress. */
export const ROLLOUT = '(rollout)';
/** The key of a full pass. */
export const SERVICE = '(service)';

export function emptyPlan(): TaskPlan {
  const tasks = { create: [], stop: [], start: [], promote: [], prove: [], lose: [], adopt: [], explain: [] };
  return { ...tasks, wakes: new Map(), events: [] };
}

/** Requests another pass no later than `atMs`. */
export function wakeAt(plan: TaskPlan, key: string, atMs: number): void {
  plan.wakes.set(key, Math.min(plan.wakes.get(key) ?? Infinity, atMs));
}

/** What the current revision waits for. Until then, none of its tasks starts, and no old task is replaced. */
export interface Hold {
  /** The reason that waiting tasks show. */
  readonly reason: TaskReason;
  /** Completes "waiting for", in the message of a missed deadline. */
  readonly subject?: string;
  /** Why the subject makes no progress. After a rollback, that message is the only record of it. */
  readonly problem?: string | undefined;
  /** Set when the wait has failed, which triggers the update's failure action. */
  readonly failure?: UpdateStatus['failure'];
}

export interface ReconcileInput {
  readonly service: Service;
  /** All tasks of the service, in any order. */
  readonly tasks: readonly Task[];
  /** For a sidecar: the tasks of its target. */
  readonly targets?: readonly Task[] | undefined;
  /** IDs of the tasks that exceed `maxReplicasPerNode`. */
  readonly overNodeLimit?: ReadonlySet<string>;
  readonly node: (id: string) => Node | undefined;
  /** Why a task must stop because of one of its volumes; see `evictionOf`. */
  readonly eviction?: (task: Task) => TaskReason | undefined;
  /** For a global service: whether one of its tasks serves on a node that matches its constraints. */
  readonly runsOnMatchingNode?: () => boolean;
  /** Cache of each node's fitness, valid for one pass. */
  readonly fitnessCache?: Map<string, UnfitCause | 'fit'>;
  readonly nowMs: number;
  /** For how long this leader has seen a task run, on a clock that cannot jump. By default, the stored time counts. */
  readonly watchedMs?: (task: Task) => number;
  readonly hold?: Hold | undefined;
  /** Whether an IP address that is released now would go to a replacement of this service. */
  readonly isOnlyAddressWaiter?: () => boolean;
  /** Whether a rebalance may take a slot of this service out of service now. */
  readonly canMove?: () => boolean;
  /** Whether another service waits for the completion of this one. */
  readonly isAwaited?: () => boolean;
  /** For a stopped service: whether it must keep its tasks, because services that depend on it still run. */
  readonly hasRunningDependents?: () => boolean;

  /** Why a prepared task must not start; see `startGate`. */
  readonly startBlocker?: (task: Task) => TaskReason | undefined;
  readonly createMax: number;
}

/** What the decisions about single slots need. */
export interface SlotInput extends Omit<ReconcileInput, 'tasks'> {
  /** Claims one of the `parallelism` places for a slot that is out of service. Returns false if none is free. */
  readonly takeTurn?: () => boolean;
}

/** Like {@link ReconcileInput}, for a pass over selected slots. */
export interface IncrementalInput extends SlotInput {
  /** Takes the key of a slot: its number, or a node ID for a global service. */
  readonly tasksOf: (slot: string) => readonly Task[];
}

/** Tasks that are reconciled as if they were all the tasks of this service. */
export interface TaskSet {
  readonly service: Service;
  readonly tasks: readonly Task[];
}
