import { compareTaskStates, slotOrNodeOf, type Task } from '@skep/model';
import { Violation, desiredStateOf, isKept, meetsConstraints } from '@skep/orchestrator/checkers';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { isHealthy, type SimContainer } from '../swarm/sim-engine.ts';
import { RequestedStops } from './requested-stops.ts';
import { RolloutStops, mustStopFirst } from './rollout-stops.ts';

interface TrackedTask {
  task: Task;
  container?: SimContainer;
  /** The position of its container in the order of all starts. */
  startOrder?: number;
  /** The ID of the task that a rebalance has started in its place. */
  movedTo?: string | undefined;
  /** Set once the control plane has decided to stop the task for good. */
  verdict?: Violation | 'justified' | undefined;
}

const hasStartedBefore = (a: TrackedTask, b: TrackedTask): boolean =>
  (a.startOrder ?? 0) < (b.startOrder ?? 0);
const slotOf = (task: Task): string => `${task.serviceId}/${slotOrNodeOf(task)}/${String(task.jobIteration)}`;
const describe = (task: Task): string =>
  `task ${task.id} (${task.serviceName}.${String(task.slot)} on ${task.nodeId ?? ''})`;

/**
 * anytime_healthyTaskStays: a healthy container is stopped only if a user asked for it, or its replacement serves.
 * {@link RolloutStops} has the exceptions for rollouts, and `#isHandedOver` those for other stop-first replacements.
 * anytime_originalIsKept: after a short interruption the replacement is stopped, not the original.
 *
 * A stop is judged when it is committed, because it can reach the node much later. It fails the run when an engine
 * executes it on a container that is still healthy.
 */
export class AnytimeHealthyTaskStays {
  readonly figures = { healthyStops: 0 };
  /** In the order of their creation. */
  readonly #tasks = new Map<string, TrackedTask>();
  readonly #requested = new RequestedStops();
  readonly #rollouts = new RolloutStops();
  readonly #areAbsencesShort: boolean;
  #starts = 0;

  /** @param areAbsencesShort whether every node returns within the adoption window */
  constructor(areAbsencesShort: boolean) {
    this.#areAbsencesShort = areAbsencesShort;
  }

  isHealthy(taskId: string): boolean {
    return isHealthy(this.#tasks.get(taskId)?.container);
  }

  /** Called when a pass of the control loops begins. */
  onPass(tx: WriteTx): void {
    this.#rollouts.onPass(tx);
  }

  onContainer(container: SimContainer): void {
    this.#rollouts.onContainer(container);
    const tracked = this.#tasks.get(container.taskId);
    if (tracked !== undefined && container.state === 'running') {
      tracked.container = container;
      this.#starts += 1;
      tracked.startOrder ??= this.#starts;
    }
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    this.#requested.onApplied(tx, events);
    for (const event of events) {
      // A one-off task ends with the stream of its client.
      if (event.kind === 'task' && event.new !== undefined && event.new.oneOff === undefined) {
        this.#tasks.set(event.id, { ...this.#tasks.get(event.id), task: event.new });
      }
    }
    this.#trackMoves(tx);
    for (const event of events) {
      const tracked = this.#tasks.get(event.id);
      if (event.kind === 'task' && tracked !== undefined && !isKept(event.new)) {
        tracked.verdict ??= this.#judge(tx, tracked);
      }
    }
  }

  #trackMoves(tx: ReadTx): void {
    for (const { taskId, newTaskId } of tx.cluster()?.rebalance?.run?.moves ?? []) {
      const tracked = this.#tasks.get(taskId);
      if (tracked !== undefined) {
        tracked.movedTo = newTaskId ?? tracked.movedTo;
      }
    }
  }

  /** With a restore, the user asks to stop the tasks that the backup does not have on their nodes. */
  onRestored(tx: ReadTx): void {
    for (const [id, tracked] of this.#tasks) {
      const restored = tx.get('task', id);
      if (!isKept(restored) || restored?.nodeId !== tracked.task.nodeId) {
        tracked.verdict = 'justified';
      }
      tracked.task = restored ?? tracked.task;
    }
  }

  /** Called when an agent stops a running container. */
  onStopping(container: SimContainer): void {
    const tracked = this.#tasks.get(container.taskId);
    if (tracked === undefined || !isHealthy(container)) {
      return;
    }
    this.figures.healthyStops += 1;
    if (tracked.verdict !== 'justified') {
      throw (
        tracked.verdict ??
        new Violation(
          'anytime_healthyTaskStays',
          `the agent stopped ${describe(tracked.task)}, which the leader keeps`,
        )
      );
    }
  }

  #judge(tx: ReadTx, tracked: TrackedTask): Violation | 'justified' {
    const { task, container } = tracked;
    if (!isHealthy(container) || this.#requested.covers(tx, task) || this.#rollouts.covers(tx, task)) {
      return 'justified';
    }
    // The stop of a sidecar's target is judged instead.
    const followsTarget = task.targetTaskId !== undefined && !isKept(tx.get('task', task.targetTaskId));
    const slot = [...this.#tasks.values()].filter(
      (each) => slotOf(each.task) === slotOf(task) && this.#rollouts.canReplace(task, each.task),
    );
    const successors = slot.slice(slot.indexOf(tracked) + 1).map((each) => each.task);
    if (followsTarget || successors.some((each) => this.#isHandedOver(tx, tracked, each))) {
      return 'justified';
    }
    const substitute = slot.find((each) => each !== tracked && isServing(tx, each));
    if (substitute === undefined) {
      return new Violation(
        'anytime_healthyTaskStays',
        `${describe(task)} was stopped, although no user asked for it and no replacement served`,
      );
    }
    // A task that was never reported as running, or that started after its replacement, has had no traffic.
    const isOriginal =
      task.status.state === 'running' &&
      slot.indexOf(tracked) < slot.indexOf(substitute) &&
      hasStartedBefore(tracked, substitute);
    const isMoved =
      tracked.movedTo !== undefined || this.#isExcluded(tx, task) || this.#rollouts.isOutdated(task);
    return this.#areAbsencesShort && isOriginal && !isMoved && substitute.task.status.state !== 'complete'
      ? new Violation(
          'anytime_originalIsKept',
          `${describe(task)} was stopped in favour of ${describe(substitute.task)}`,
        )
      : 'justified';
  }

  /** Whether the node of a task does not match its constraints, or did not when its stop was planned. */
  #isExcluded(tx: ReadTx, task: Task): boolean {
    const node = tx.get('node', task.nodeId ?? '');
    return (node !== undefined && !meetsConstraints(task.spec, node)) || this.#rollouts.wasExcluded(task);
  }

  /** Whether a moved or excluded stop-first task has a successor that is prepared, and only waits for this stop. */
  #isHandedOver(tx: ReadTx, { task, movedTo }: TrackedTask, successor: Task): boolean {
    const service = tx.get('service', task.serviceId);
    const isPrepared =
      desiredStateOf(successor) === 'ready' && compareTaskStates(successor.status.state, 'ready') >= 0;
    if (service === undefined || !isPrepared) {
      return false;
    }
    // A rebalance follows the update order, also after a rollback.
    return movedTo === successor.id
      ? mustStopFirst({ spec: service.spec })
      : this.#isExcluded(tx, task) && mustStopFirst(service);
  }
}

/** Whether a task serves, or has completed its job. The leader cannot know of an exit that has not been reported yet. */
function isServing(tx: ReadTx, { task, container }: TrackedTask): boolean {
  const { state } = task.status;
  const isOneShot =
    task.spec.restart?.condition === 'on-failure' &&
    task.specVersion === tx.get('service', task.serviceId)?.specVersion;
  const hasCompleted = (task.jobIteration !== undefined || isOneShot) && state === 'complete';
  const isExitUnreported = container?.state === 'exited' && state === 'running';
  const stored = tx.get('task', task.id);
  const isStarted = stored !== undefined && desiredStateOf(stored) === 'running';
  return hasCompleted || (isStarted && (isHealthy(container) || isExitUnreported));
}
