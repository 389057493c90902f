// The actions on the tasks of one slot, and the rule for when a task may start.
import { defined } from '@skep/kernel';
import type { Service, Task } from '@skep/model';
import { effectiveStopGraceNs } from '@skep/model/defaults';

import { isLastGoodTask } from '../revisions/revisions.ts';
import { isActive, isAlive, isNodeReachable, stoppingTasks, type Slot } from '../tasks/slot.ts';
import { mayOverlap } from './handover.ts';
import type { Exit } from './task-exit.ts';
import { wakeAt, type Inheritance, type NewTask, type SlotInput, type TaskPlan } from './task-plan.ts';

/** How long a replacement waits for its predecessor to stop, in addition to the stop grace period. */
export const STOP_WAIT_EXTRA_MS = 60_000;

/** A blocker can belong to another slot or service, whose changes do not trigger a pass. */
export const BLOCKER_POLL_MS = 2_000;

type Traits = Inheritance & Pick<NewTask, 'cause' | 'isChallenger'>;

/** One pass over one slot. Stops come first, so that the tasks that it then creates or starts wait for them. */
export class SlotStep {
  readonly slot: Slot;
  readonly input: SlotInput;
  readonly plan: TaskPlan;
  readonly #stopping: Task[];

  constructor(slot: Slot, input: SlotInput, plan: TaskPlan) {
    this.slot = slot;
    this.input = input;
    this.plan = plan;
    this.#stopping = stoppingTasks(slot, input.node);
  }

  wakeAt(atMs: number): void {
    wakeAt(this.plan, this.slot.key, atMs);
  }

  retire(task: Task, { reason, isLost, events = [] }: Exit = {}): void {
    this.plan.events.push(...events);
    if (isLost === true && reason !== undefined) {
      this.plan.lose.push({ taskId: task.id, reason });
      return;
    }
    this.plan.stop.push(defined({ taskId: task.id, desiredState: 'shutdown', reason }));
    if (isAlive(task) && isNodeReachable(this.input.node(task.nodeId ?? ''))) {
      this.#stopping.push(task);
    }
  }

  create(revision: Service, traits: Traits): void {
    const { slot, nodeId, targetTaskId, jobIteration } = this.slot;
    const { service, hold } = this.input;
    const heldBy = revision === service ? hold?.reason : undefined;
    // A sidecar is placed with its target, so no gate of the scheduler holds it back.
    const mustWait =
      (heldBy ?? traits.startAfterMs ?? targetTaskId) !== undefined ||
      this.#stopping.length > 0 ||
      (traits.isChallenger === true && !mayOverlap(revision));
    this.plan.create.push(
      defined({
        ...traits,
        slot,
        nodeId,
        targetTaskId,
        jobIteration,
        specVersion: revision.specVersion,
        reason: heldBy ?? traits.reason,
        desiredState: mustWait ? 'ready' : 'running',
      }),
    );
  }

  /**
   * Starts a prepared task after its restart delay, its dependencies and its predecessors. The wait for a predecessor times
   * out after its grace period plus {@link STOP_WAIT_EXTRA_MS}, unless the service runs at most once.
   */
  start(task: Task): void {
    const { service, hold, nowMs } = this.input;
    if (task.desiredState !== 'ready' || !isAlive(task) || this.slot.isWaiting === true) {
      return;
    }
    if (hold !== undefined && !isLastGoodTask(service, task)) {
      if (task.status.state === 'ready' && task.status.reason === undefined) {
        this.plan.explain.push({ taskId: task.id, reason: hold.reason });
      }
      return;
    }
    const { createdAtMs, startAfterMs = 0 } = task;
    const timeoutMs = effectiveStopGraceNs(service.spec.task.container) / 1e6 + STOP_WAIT_EXTRA_MS;
    const stopTimes = this.#stopping.map((old) => (isActive(old) ? nowMs : old.updatedAtMs));
    const dueMs =
      startAfterMs > nowMs || stopTimes.length === 0
        ? startAfterMs
        : Math.max(createdAtMs, startAfterMs, ...stopTimes) + timeoutMs;
    if (dueMs > nowMs) {
      this.wakeAt(dueMs);
    } else if (!this.explainBlocker(task)) {
      this.plan.start.push(task.id);
    }
  }

  /** Returns whether a predecessor that may still run keeps the task from starting. */
  explainBlocker(task: Task): boolean {
    const reason = this.input.startBlocker?.(task);
    if (reason !== undefined) {
      this.plan.explain.push({ taskId: task.id, reason });
      this.wakeAt(this.input.nowMs + BLOCKER_POLL_MS);
    }
    return reason !== undefined;
  }
}
