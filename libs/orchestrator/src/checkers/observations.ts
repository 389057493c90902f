// The checkers read tasks and nodes through this module. It shares no predicate with the code under test.
import { compareTaskStates, type Node, type ServiceSpec, type Task, type TaskState } from '@skep/model';
import type { StoreEvent } from '@skep/store';

/** Whether the leader has given up a task with its node, but can still adopt it. */
export const isLost = ({ lostAtMs }: Task): boolean => lostAtMs !== undefined;

/** Returns the desired state that clients see. For a lost task it is `shutdown`, whatever the store holds. */
export const desiredStateOf = (task: Task): TaskState => (isLost(task) ? 'shutdown' : task.desiredState);

/** Whether a task is neither lost nor stopped. */
export const isWanted = (task: Task): boolean => compareTaskStates(desiredStateOf(task), 'running') <= 0;

/** Whether a task's node must keep its container. */
export const isKept = (task: Task | undefined): boolean =>
  task !== undefined && (isWanted(task) || isLost(task));

/** Whether clients see a task as a running replica. */
export const isShownRunning = (task: Task): boolean => isWanted(task) && task.status.state === 'running';

/** Whether clients see a task as a running replica that passes its readiness check, if it has one. */
export function isShownReady(task: Task): boolean {
  const hasCheck = Object.keys(task.labels ?? {}).some((key) => key.startsWith('skep.readiness.'));
  return isShownRunning(task) && (!hasCheck || task.status.readiness === 'ready');
}

/** Evaluates the kinds of constraints that the workloads use. */
export function meetsConstraints({ placement }: ServiceSpec['task'], { id, spec }: Node): boolean {
  return (placement?.constraints ?? []).every((constraint) => {
    const [, key, label, operator, value] =
      /^node\.(?:(id|role)|labels\.(\S+?))\s*([=!]=)\s*(\S+)$/.exec(constraint) ?? [];
    if (operator === undefined) {
      throw new Error(`the checkers cannot evaluate the constraint "${constraint}"`);
    }
    const actual = label === undefined ? (key === 'id' ? id : spec.role) : spec.labels?.[label];
    return (actual === value) === (operator === '==');
  });
}

/** Upper bound on the number of entries between computing a plan and applying it. */
const PLAN_ENTRIES_MAX = 20;

/** Remembers in which entry something last happened, because a plan that is in flight can predate it. */
export class RecentEntries {
  readonly #marks = new Map<string, number>();
  #entries = 0;

  /** Call it once for each entry. */
  advance(): void {
    this.#entries += 1;
  }

  mark(key: string): void {
    this.#marks.set(key, this.#entries);
  }

  has(key: string): boolean {
    return this.#entries - (this.#marks.get(key) ?? Number.NEGATIVE_INFINITY) <= PLAN_ENTRIES_MAX;
  }
}

/** Orders tasks by the log, which no clock affects. */
export class CreationOrder {
  readonly #positions = new Map<string, number>();

  onApplied(events: readonly StoreEvent[]): void {
    for (const { kind, id } of events) {
      if (kind === 'task' && !this.#positions.has(id)) {
        this.#positions.set(id, this.#positions.size);
      }
    }
  }

  isBefore(a: Task, b: Task): boolean {
    return (this.#positions.get(a.id) ?? -1) < (this.#positions.get(b.id) ?? -1);
  }
}
