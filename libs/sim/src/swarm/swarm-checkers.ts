import type { Task } from '@skep/model';
import {
  checkUniqueAllocations,
  SlotExclusivityChecker,
  checkTaskTransitions,
  UpdateParallelismChecker,
} from '@skep/orchestrator/checkers';
import type { ReadTx, StoreEvent } from '@skep/store';

import { checkNetworks, type AssignedNetworks } from '../checkers/anytime-network-outlives-task.ts';
import { AnytimeTaskRunsOnce } from '../checkers/anytime-task-runs-once.ts';

/** A transfer stops all tasks of its volumes at once, whatever the update policy allows. */
const isVolumeEviction = (event: StoreEvent): boolean =>
  event.kind === 'task' &&
  event.old?.desiredState !== event.new?.desiredState &&
  event.new?.status.reason?.code.startsWith('volume.') === true;

/** All cluster-level safety checkers. */
export class SwarmCheckers {
  readonly #slots = new SlotExclusivityChecker();
  readonly #policy = new UpdateParallelismChecker();
  readonly #tasks = new AnytimeTaskRunsOnce();
  readonly #tasksById = new Map<string, Task>();
  readonly #taskIds = new Set<string>();
  /** The tasks from before a restore. The restored leader has no say in when they start. */
  #formerTaskIds: ReadonlySet<string> = new Set();

  /** Returns the checkers for a cluster that continues from the older state `tx`. */
  afterRestore(tx: ReadTx): SwarmCheckers {
    const next = new SwarmCheckers();
    next.#formerTaskIds = this.#taskIds;
    next.onApplied(
      tx,
      tx.list('service').map((service) => ({ kind: 'service', op: 'create', id: service.id, new: service })),
    );
    return next;
  }

  /** Tasks that have run so far. */
  get taskCount(): number {
    return this.#tasks.count;
  }

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.kind === 'task' && event.new === undefined) {
        this.#tasksById.delete(event.id);
      } else if (event.kind === 'task' && event.new !== undefined) {
        this.#taskIds.add(event.id);
        this.#tasksById.set(event.id, event.new);
      }
    }
    if (events.length > 0) {
      checkTaskTransitions(events);
      this.#slots.onApplied(tx, events);
      this.#policy.onApplied(
        tx,
        events.filter((event) => !isVolumeEviction(event)),
      );
      if (events.some(({ kind }) => kind === 'task' || kind === 'service' || kind === 'network')) {
        checkUniqueAllocations(tx);
      }
    }
  }

  onStarted(host: number, taskId: string): void {
    if (!this.#formerTaskIds.has(taskId)) {
      this.#tasks.onStarted(host, taskId);
      this.#slots.onStarted(taskId);
    }
  }

  /** Checks the networks that a host has applied against its running containers. */
  onNetworks(assigned: AssignedNetworks, runningTaskIds: readonly string[]): void {
    checkNetworks(
      assigned,
      runningTaskIds
        .filter((id) => !this.#formerTaskIds.has(id))
        .flatMap((id) => this.#tasksById.get(id) ?? []),
    );
  }

  onEnded(taskId: string): void {
    this.#slots.onEnded(taskId);
  }
}
