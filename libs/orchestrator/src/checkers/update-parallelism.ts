import { hasExited, isTerminalState, slotOrNodeOf, type Node, type Service, type Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { CreationOrder, RecentEntries, isKept, isShownRunning, isWanted } from './observations.ts';
import { pendingStageOf, taskSetOf } from './task-sets.ts';
import { Violation } from './violation.ts';

/** A rollout of one version of a service's tasks. */
interface Rollout {
  /** The service's latest state at that version, which holds the rollout's policy. */
  service: Service;
  /** The slots, or the nodes of a global service, whose serving task was stopped for a task of that version. */
  readonly out: Set<string>;
}

/**
 * Invariant: a rolling update never takes more than `parallelism` slots out of service. A slot is out from when its
 * running task is stopped for a newer one until a task runs there again, or the newer one or its target exits,
 * which a failure action handles. Slots that an earlier rollout left out of service do not count against the next one.
 */
export class UpdateParallelismChecker {
  /** By service and spec version. A plan that is in flight when the spec changes belongs to the previous version. */
  readonly #rollouts = new Map<string, Map<number, Rollout>>();
  /** The nodes that were down or drained until one of the last entries. */
  readonly #recent = new RecentEntries();
  readonly #order = new CreationOrder();
  /** The parallelism when each task was created. A replacement that has begun is completed under that limit. */
  readonly #limits = new Map<string, number>();

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    this.#recent.advance();
    this.#order.onApplied(events);
    for (const event of events) {
      if (event.kind === 'node' && event.old !== undefined && !keepsTasks(event.old)) {
        this.#recent.mark(event.id);
      }
      if (event.kind === 'service') {
        this.#trackService(event.id, event.new);
      }
      if (event.kind === 'task' && event.new !== undefined) {
        this.#trackLimit(event.new);
        this.#trackRecovery(tx, event.old, event.new);
      }
    }
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined && isStoppedWhileServing(event.old, event.new)) {
        this.#checkStop(tx, event.new);
      }
    }
  }

  #trackLimit({ id, serviceId, specVersion }: Task): void {
    const rollout = this.#rollouts.get(serviceId)?.get(specVersion);
    if (rollout !== undefined && !this.#limits.has(id)) {
      this.#limits.set(id, limitOf(rollout.service));
    }
  }

  #trackService(id: string, service: Service | undefined): void {
    if (service === undefined) {
      this.#rollouts.delete(id);
      return;
    }
    const versions = this.#rollouts.get(id) ?? new Map<number, Rollout>();
    this.#rollouts.set(id, versions);
    const rollout = versions.get(service.specVersion);
    if (rollout === undefined) {
      versions.set(service.specVersion, { service, out: new Set() });
    } else {
      rollout.service = service;
    }
  }

  #trackRecovery(tx: ReadTx, before: Task | undefined, after: Task): void {
    const hasEnded =
      before !== undefined &&
      !isTerminalState(before.status.state) &&
      isTerminalState(after.status.state) &&
      // A task on an unreachable node may have failed before it was stopped, and is reported late.
      (isWanted(before) || hasExited(after));
    const target = tx.get('task', after.targetTaskId ?? '');
    const hasLostTarget =
      before !== undefined && isWanted(before) && target !== undefined && hasExited(target);
    // A global service has no slot on a node that it has left.
    const isSlotGone =
      after.desiredState === 'remove' || (after.slot === 0 && !slotOf(tx, after).some(isWanted));
    if (isShownRunning(after) || hasEnded || hasLostTarget || isSlotGone) {
      this.#rollouts.get(after.serviceId)?.forEach(({ out }) => out.delete(slotOrNodeOf(after)));
    }
  }

  /** A stop belongs to the rollout of the task that waits in the same slot. */
  #checkStop(tx: ReadTx, after: Task): void {
    const slot = slotOf(tx, after);
    const replacement = slot.find(
      (task) =>
        isWanted(task) && task.specVersion > after.specVersion && task.targetTaskId === after.targetTaskId,
    );
    if (replacement === undefined || slot.some(isShownRunning) || isStagedStop(tx, after)) {
      return;
    }
    const rollout = this.#rollouts.get(after.serviceId)?.get(replacement.specVersion);
    const { nodeId = '' } = after;
    if (rollout === undefined || !keepsTasks(tx.get('node', nodeId)) || this.#recent.has(nodeId)) {
      return;
    }
    const { service, out } = rollout;
    // If the target of a sidecar was replaced before this step, its slot is out of service for that reason.
    tx.tasksByService(after.serviceId)
      .filter((task) => task.targetTaskId !== undefined && isWanted(task))
      .filter((task) => task.specVersion < replacement.specVersion && this.#order.isBefore(task, replacement))
      .forEach((task) => out.delete(slotOrNodeOf(task)));
    out.add(slotOrNodeOf(after));
    const parallelism = Math.max(limitOf(service), this.#limits.get(replacement.id) ?? 0);
    if (out.size > parallelism) {
      throw new Violation(
        'anytime_updatePolicyHolds',
        `${String(out.size)} slots of ${service.spec.name} are unavailable; the limit is ${String(parallelism)}`,
      );
    }
  }
}

function slotOf(tx: ReadTx, task: Task): Task[] {
  return tx
    .tasksBySlot(task.serviceId, task.slot)
    .filter((each) => slotOrNodeOf(each) === slotOrNodeOf(task));
}

/** A staged update takes no slot out of service: it stops only tasks outside the live set. */
function isStagedStop(tx: ReadTx, task: Task): boolean {
  const service = tx.get('service', task.serviceId);
  return pendingStageOf(service) !== undefined || taskSetOf(service, task) !== 'live';
}

function limitOf({ spec, updateStatus }: Service): number {
  const isRollback = updateStatus?.state.startsWith('rollback') === true;
  const parallelism = (isRollback ? spec.rollback : spec.update)?.parallelism ?? 1;
  return parallelism === 0 ? Infinity : parallelism;
}

function isStoppedWhileServing(before: Task | undefined, after: Task): boolean {
  return before !== undefined && isShownRunning(before) && !isKept(after) && after.desiredState !== 'remove';
}

/** A node that is down or drained loses its tasks, whatever the update policy allows. */
function keepsTasks(node: Node | undefined): boolean {
  return node !== undefined && node.status.state !== 'down' && node.spec.availability !== 'drain';
}
