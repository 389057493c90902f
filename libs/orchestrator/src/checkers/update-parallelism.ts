import {
  compareTaskStates,
  effectiveUpdateConfig,
  hasExited,
  isTerminalState,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import { activeStageOf, taskRoleOf } from '@skep/model/staged-update';
import type { ReadTx, StoreEvent } from '@skep/store';

import { isActive } from '../tasks/slot.ts';
import { Violation } from './violation.ts';

/** A rollout of one version of a service's tasks. */
interface Rollout {
  /** The service's latest state at that version, which holds the rollout's policy. */
  service: Service;
  /** Slots whose serving task was stopped for a task of that version. */
  readonly out: Set<number>;
}

/** Upper bound on the number of entries between computing a plan and applying it. */
const PLAN_ENTRIES_MAX = 20;

/**
 * Invariant: a rolling update never takes more than `parallelism` slots out of service. A slot is out from when its
 * running task is stopped for a newer one until a task runs there again, or the newer one or its target exits,
 * which a failure action handles. Slots that an earlier rollout left out of service do not count against the next one.
 */
export class UpdateParallelismChecker {
  /** By service and spec version. A plan that is in flight when the spec changes belongs to the previous version. */
  readonly #rollouts = new Map<string, Map<number, Rollout>>();
  /** The entry count at each node's last change. A plan may date from when the node was drained. */
  readonly #nodesChanged = new Map<string, number>();
  /** The parallelism when each task was created. A replacement that has begun is completed under that limit. */
  readonly #limits = new Map<string, number>();
  #entries = 0;

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    this.#entries += 1;
    for (const event of events) {
      if (event.kind === 'node' && hasFitnessChanged(event.old, event.new)) {
        this.#nodesChanged.set(event.id, this.#entries);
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
    const isServing = after.status.state === 'running' && after.desiredState === 'running';
    const hasEnded =
      before !== undefined &&
      !isTerminalState(before.status.state) &&
      isTerminalState(after.status.state) &&
      // A task on an unreachable node may have failed before it was stopped, and is reported late.
      (compareTaskStates(before.desiredState, 'running') <= 0 || hasExited(after));
    const target = tx.get('task', after.targetTaskId ?? '');
    const hasLostTarget =
      before !== undefined && isActive(before) && target !== undefined && hasExited(target);
    if (isServing || hasEnded || hasLostTarget || after.desiredState === 'remove') {
      this.#rollouts.get(after.serviceId)?.forEach(({ out }) => out.delete(after.slot));
    }
  }

  /** A stop belongs to the rollout of the task that waits in the same slot. */
  #checkStop(tx: ReadTx, after: Task): void {
    const replacement = tx
      .tasksBySlot(after.serviceId, after.slot)
      .find(
        (task) =>
          isActive(task) && task.specVersion > after.specVersion && task.targetTaskId === after.targetTaskId,
      );
    if (replacement === undefined || isStagedStop(tx, after)) {
      return;
    }
    const rollout = this.#rollouts.get(after.serviceId)?.get(replacement.specVersion);
    const changedAt = this.#nodesChanged.get(after.nodeId ?? '') ?? Number.NEGATIVE_INFINITY;
    const isNodeSteady = this.#entries - changedAt > PLAN_ENTRIES_MAX;
    if (rollout === undefined || !isNodeSteady || !couldStay(tx, rollout.service, after)) {
      return;
    }
    const { service, out } = rollout;
    // If the target of a sidecar was replaced before this step, its slot is out of service for that reason.
    tx.tasksByService(after.serviceId)
      .filter((task) => task.targetTaskId !== undefined && isActive(task))
      .filter(
        (task) => task.specVersion < replacement.specVersion && task.createdAtMs < replacement.createdAtMs,
      )
      .forEach(({ slot }) => out.delete(slot));
    out.add(after.slot);
    const parallelism = Math.max(limitOf(service), this.#limits.get(replacement.id) ?? 0);
    if (out.size > parallelism) {
      throw new Violation(
        'anytime_updatePolicyHolds',
        `${String(out.size)} slots of ${service.spec.name} are unavailable; the limit is ${String(parallelism)}`,
      );
    }
  }
}

/** A staged update takes no slot out of service: it stops only tasks outside the live set. */
function isStagedStop(tx: ReadTx, task: Task): boolean {
  const service = tx.get('service', task.serviceId);
  return service !== undefined && (activeStageOf(service) ?? taskRoleOf(service, task)) !== undefined;
}

function limitOf({ spec, updateStatus }: Service): number {
  const isRollback = updateStatus?.state.startsWith('rollback') === true;
  const { parallelism } = effectiveUpdateConfig(isRollback ? spec.rollback : spec.update);
  return parallelism === 0 ? Infinity : parallelism;
}

function isStoppedWhileServing(before: Task | undefined, after: Task): boolean {
  return (
    before?.desiredState === 'running' &&
    before.status.state === 'running' &&
    after.desiredState === 'shutdown'
  );
}

function hasFitnessChanged(before: Node | undefined, after: Node | undefined): boolean {
  return (
    before?.status.state !== after?.status.state || before?.spec.availability !== after?.spec.availability
  );
}

/** Whether the update is the only reason to stop the task. */
function couldStay(tx: ReadTx, service: Service, task: Task): boolean {
  const node = tx.get('node', task.nodeId ?? '');
  const isServedAnyway = tx
    .tasksBySlot(service.id, task.slot)
    .some(({ status, desiredState }) => status.state === 'running' && desiredState === 'running');
  return (
    service.spec.mode.type === 'replicated' &&
    task.slot > 0 &&
    node?.status.state === 'ready' &&
    node.spec.availability !== 'drain' &&
    (service.spec.task.placement?.constraints ?? []).length === 0 &&
    service.spec.task.placement?.maxReplicasPerNode === undefined &&
    !isServedAnyway
  );
}
