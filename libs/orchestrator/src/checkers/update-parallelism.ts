import {
  compareTaskStates,
  effectiveUpdateConfig,
  hasExited,
  isTerminalState,
  type Node,
  type Service,
  type Task,
} from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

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
 * running task is stopped for a newer one until a task runs there again or the newer one exits, which the failure
 * action handles. Slots that an earlier rollout left out of service do not count against the next one.
 */
export class UpdateParallelismChecker {
  /** By service and spec version. A plan that is in flight when the spec changes belongs to the previous version. */
  readonly #rollouts = new Map<string, Map<number, Rollout>>();
  /** The entry count at each node's last change. A plan may date from when the node was drained. */
  readonly #nodesChanged = new Map<string, number>();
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
        this.#trackRecovery(event.old, event.new);
      }
    }
    const createdVersions = new Map<string, number>();
    for (const { kind, new: object, old } of events) {
      if (kind === 'task' && object !== undefined && old === undefined) {
        createdVersions.set(`${object.serviceId}/${String(object.slot)}`, object.specVersion);
      }
    }
    for (const event of events) {
      if (event.kind === 'task' && event.old !== undefined && event.new !== undefined) {
        const version = createdVersions.get(`${event.new.serviceId}/${String(event.new.slot)}`);
        this.#checkStop(tx, { before: event.old, after: event.new, version });
      }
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

  #trackRecovery(before: Task | undefined, after: Task): void {
    const isServing = after.status.state === 'running' && after.desiredState === 'running';
    const hasEnded =
      before !== undefined &&
      !isTerminalState(before.status.state) &&
      isTerminalState(after.status.state) &&
      // A task on an unreachable node may have failed before it was stopped, and is reported late.
      (compareTaskStates(before.desiredState, 'running') <= 0 || hasExited(after));
    if (isServing || hasEnded || after.desiredState === 'remove') {
      this.#rollouts.get(after.serviceId)?.forEach(({ out }) => out.delete(after.slot));
    }
  }

  #checkStop(
    tx: ReadTx,
    {
      before,
      after,
      version,
    }: { readonly before: Task; readonly after: Task; readonly version: number | undefined },
  ): void {
    const rollout = this.#rollouts.get(after.serviceId)?.get(version ?? -1);
    const isForNewer = version !== after.specVersion && isStoppedWhileServing(before, after);
    const changedAt = this.#nodesChanged.get(after.nodeId ?? '') ?? Number.NEGATIVE_INFINITY;
    const isNodeSteady = this.#entries - changedAt > PLAN_ENTRIES_MAX;
    if (rollout === undefined || !isForNewer || !isNodeSteady || !couldStay(tx, rollout.service, after)) {
      return;
    }
    const { service, out } = rollout;
    out.add(after.slot);
    const isRollback = service.updateStatus?.state.startsWith('rollback') === true;
    const { parallelism } = effectiveUpdateConfig(isRollback ? service.spec.rollback : service.spec.update);
    if (parallelism > 0 && out.size > parallelism) {
      throw new Violation(
        'anytime_updatePolicyHolds',
        `${String(out.size)} slots of ${service.spec.name} are unavailable; the limit is ${String(parallelism)}`,
      );
    }
  }
}

function isStoppedWhileServing(before: Task, after: Task): boolean {
  return (
    before.desiredState === 'running' &&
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
