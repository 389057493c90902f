import type { CrashLoop, GoodRevision, Node, Service, Task, TaskReason, UpdateStatus } from '@skep/model';

import type { UnfitCause } from '../nodes/node-fitness.ts';
import type { RolloutProgress } from './rollout-progress.ts';

export interface NewTask {
  /** 1-based; 0 for global services. */
  readonly slot: number;
  /** Set for global services and for moves. The scheduler validates this node and never chooses another. */
  readonly nodeId?: string;
  /** A `ready` task is prepared, and starts once {@link TaskPlan.start} lists it. */
  readonly desiredState: 'running' | 'ready';
  /** The task gets the last good revision instead of the current one. */
  readonly isLastGood?: boolean;
  readonly startAfterMs?: number;
  readonly restarts?: NonNullable<Task['restarts']>;
  readonly loop?: CrashLoop;
  readonly generation?: number;
  readonly replaces?: string;
  readonly targetTaskId?: string;
  /** The run of a scheduled job, which can have several at a time. */
  readonly jobIteration?: number;
  /** Why the task does not start immediately. */
  readonly reason?: TaskReason;
}

export interface StopTask {
  readonly taskId: string;
  /** `shutdown` keeps the task as history; `remove` deletes it. */
  readonly desiredState: 'shutdown' | 'remove';
  /** See `Task.isInterrupted`. */
  readonly isInterrupted?: boolean;
  /** The task stops because its replacement is ready. It stays if the update fails in the same pass. */
  readonly isReplaced?: boolean;
  /** The stop is provisional; see `Task.lostAtMs`. A later stop without this flag makes it final. */
  readonly isLost?: boolean;
  /** Added to the status that the agent last reported. */
  readonly reason?: TaskReason;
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

/** The changes that bring a service's tasks to the desired state. {@link applyTaskPlan} writes them. */
export interface TaskPlan {
  readonly create: NewTask[];
  readonly stop: StopTask[];
  /** Tasks whose desired state changes from `ready` to `running`. */
  readonly start: string[];
  /** Why prepared tasks do not start. Added to the status that the agent last reported. */
  readonly explain: { readonly taskId: string; readonly reason: TaskReason }[];
  /** Lost tasks that become active again. */
  adopt?: { readonly taskId: string; readonly desiredState: NewTask['desiredState'] }[];
  updateStatus?: UpdateStatus;
  /** The revision that an automatic rollback restores. */
  rollbackTo?: GoodRevision | undefined;
  /** The current revision has proved itself. */
  isProven?: boolean;
  /** When the next pass is due, even if nothing changes. */
  wakeAtMs?: number | undefined;
  /** When the rollout's next step is due. That step needs only {@link progress}, not a full pass. */
  rolloutWakeAtMs?: number | undefined;
  /** The progress of each slot, while a rollout is in progress. */
  progress?: RolloutProgress;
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

export function emptyPlan(): TaskPlan {
  return { create: [], stop: [], start: [], explain: [], events: [] };
}

/** Requests another pass no later than `atMs`. */
export function wakeAt(plan: TaskPlan, atMs: number): void {
  plan.wakeAtMs = Math.min(plan.wakeAtMs ?? Number.POSITIVE_INFINITY, atMs);
}

/** Requests the rollout's next step no later than `atMs`. */
export function wakeRollout(plan: TaskPlan, atMs: number): void {
  plan.rolloutWakeAtMs = Math.min(plan.rolloutWakeAtMs ?? Number.POSITIVE_INFINITY, atMs);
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
  readonly hold?: Hold | undefined;
  /** Whether an IP address that is released now would go to a replacement of this service. */
  readonly isOnlyAddressWaiter?: () => boolean;
  /** Whether another service waits for the completion of this one. */
  readonly isAwaited?: () => boolean;
  /** For a stopped service: whether it must keep its tasks, because services that depend on it still run. */
  readonly hasRunningDependents?: () => boolean;

  /** Why a prepared task must not start; see `startGate`. */
  readonly startBlocker?: (task: Task) => TaskReason | undefined;
  readonly createMax: number;
}

/** Like {@link ReconcileInput}, for a pass over selected slots. */
export type IncrementalInput = Omit<ReconcileInput, 'tasks'> & {
  /** Takes the key of a slot: its number, or a node ID for a global service. */
  readonly tasksOf: (slot: string) => readonly Task[];
};
