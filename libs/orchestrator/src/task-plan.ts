import type { CrashLoop, Node, Service, Task, TaskReason, UpdateStatus } from '@skep/model';

import type { Unfit } from './node-fitness.ts';
import type { SlotProgress } from './slot-progress.ts';

/** A task to be made. */
export interface NewTask {
  /** 1-based; 0 for global services. */
  readonly slot: number;
  /** Given for global services only: the scheduler checks it, but chooses no other. */
  readonly nodeId?: string;
  /** `ready`: prepared, and started once {@link TaskPlan.start} names it. */
  readonly desiredState: 'running' | 'ready';
  readonly startAfterMs?: number;
  readonly restarts?: NonNullable<Task['restarts']>;
  readonly loop?: CrashLoop;
  readonly generation?: number;
  /** Why it does not start at once. */
  readonly reason?: TaskReason;
}

/** A task that shall not run any more. */
export interface StopTask {
  readonly taskId: string;
  /** `shutdown` keeps it as history, `remove` makes it vanish. */
  readonly desiredState: 'shutdown' | 'remove';
  /** Noted in the task's status beside what its node said last. */
  readonly reason?: TaskReason;
}

/** Places that a service has yet to get. */
export interface Growth {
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

/** What has to change so that a service's tasks are what it wants. Data only: {@link applyTaskPlan} writes it. */
export interface TaskPlan {
  readonly create: NewTask[];
  readonly stop: StopTask[];
  /** Tasks whose wanted state goes from ready to running. */
  readonly start: string[];
  /** Why tasks that are prepared do not start: noted beside what their node said last. */
  readonly explain: { readonly taskId: string; readonly reason: TaskReason }[];
  updateStatus?: UpdateStatus;
  /** Takes the previous spec back. */
  isRollingBack?: boolean;
  /** Time at which to look again although nothing happens. */
  wakeAtMs?: number | undefined;
  /** The same for the rollout alone, to which a look at {@link progress} is enough. */
  rolloutWakeAtMs?: number | undefined;
  /** How far a rollout that is under way is with each place. */
  progress?: readonly SlotProgress[];
  /** True when a limit was reached and the same call has more to do at once. */
  hasMore?: boolean;
  /** Given when all that is left to do at once are new places, behind those that were looked at. */
  growth?: Growth;
  readonly events: PlannedEvent[];
}

/** Most tasks that are told to go in one go, so that the end of a huge service does not keep others from their turn. */
export const STOP_MAX = 1_000;

export function emptyPlan(): TaskPlan {
  return { create: [], stop: [], start: [], explain: [], events: [] };
}

/** Looks again at `atMs` at the latest. */
export function wakeAt(plan: TaskPlan, atMs: number): void {
  plan.wakeAtMs = Math.min(plan.wakeAtMs ?? Number.POSITIVE_INFINITY, atMs);
}

/** Looks again at the rollout at `atMs` at the latest. */
export function wakeRollout(plan: TaskPlan, atMs: number): void {
  plan.rolloutWakeAtMs = Math.min(plan.rolloutWakeAtMs ?? Number.POSITIVE_INFINITY, atMs);
}

/** What a reconciliation may know. */
export interface ReconcileInput {
  readonly service: Service;
  /** All tasks of the service, in any order. */
  readonly tasks: readonly Task[];
  /** Those that have to go because their node has more of the service than it may have. */
  readonly crowded?: ReadonlySet<string>;
  readonly node: (id: string) => Node | undefined;
  /** Why a task must stop because of one of its volumes; see `evictionOf`. */
  readonly eviction?: (task: Task) => TaskReason | undefined;
  /** What was found out in this look of nodes that have tasks of the service. */
  readonly judged?: Map<string, Unfit | 'fit'>;
  readonly nowMs: number;
  /** A service that has to be there first: nothing is started or replaced until then. */
  readonly heldBy?: string | undefined;
  /** Whether a draining task may overlap with its replacement, which older managers cannot store. */
  readonly canOverlap?: () => boolean;
  /** Most tasks to make in one go. */
  readonly createMax: number;
}

/** As {@link ReconcileInput}, for looks at some places of a service. */
export type PlacesInput = Omit<ReconcileInput, 'tasks'> & {
  readonly tasksOf: (slot: number) => readonly Task[];
};
