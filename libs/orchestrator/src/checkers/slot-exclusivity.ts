import { isServingTask, slotOrNodeOf, type Service, type Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { Violation } from './violation.ts';

/** Invariant, checked on the engines of reachable nodes: a slot runs at most one container, or two with start-first. */
export class SlotExclusivityChecker {
  /** Tasks that were on a node when it stopped being ready. They may still be running. */
  readonly #lost = new Set<string>();
  /** Services that have had a start-first policy: their slots may have two running tasks for a while. */
  readonly #startFirst = new Set<string>();
  /** Tasks that kept serving on a drained node while their replacement started. */
  readonly #handedOver = new Set<string>();
  /** The versions that have been on trial, by service. */
  readonly #staged = new Map<string, Set<number>>();
  readonly #running = new Map<string, Set<string>>();
  readonly #tasks = new Map<string, Task>();

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.kind === 'node' && event.new?.status.state !== 'ready') {
        tx.tasksByNode(event.id).forEach(({ id }) => this.#lost.add(id));
      }
      if (event.kind === 'service' && event.new !== undefined) {
        this.#trackService(event.new);
      }
      if (event.kind === 'task' && event.new !== undefined) {
        this.#track(tx, event.new);
      }
    }
  }

  #trackService(service: Service): void {
    const { id, stagedUpdate } = service;
    if (isStartFirst(service)) {
      this.#startFirst.add(id);
    }
    if (stagedUpdate !== undefined) {
      this.#staged.set(id, (this.#staged.get(id) ?? new Set<number>()).add(stagedUpdate.specVersion));
    }
  }

  /** The revisions before, on and after a trial have separate slots. */
  #isInOtherSet(task: Task, otherId: string): boolean {
    const other = this.#tasks.get(otherId) ?? task;
    return [...(this.#staged.get(task.serviceId) ?? [])].some(
      (version) => Math.sign(task.specVersion - version) !== Math.sign(other.specVersion - version),
    );
  }

  #track(tx: ReadTx, task: Task): void {
    if (task.generation !== undefined && !this.#tasks.has(task.id)) {
      tx.tasksBySlot(task.serviceId, task.slot)
        .filter(isServingTask)
        .forEach(({ id }) => this.#handedOver.add(id));
    }
    this.#tasks.set(task.id, task);
  }

  /** A drain and a rollout can each add one task to a slot, of different revisions. */
  #surgeOf(ids: readonly string[]): number {
    const versions = new Set(ids.map((id) => this.#tasks.get(id)?.specVersion));
    return versions.size > 1 && ids.some((id) => this.#handedOver.has(id)) ? 2 : 1;
  }

  onStarted(taskId: string): void {
    const task = this.#tasks.get(taskId);
    if (task === undefined) {
      throw new Violation('anytime_slotRunsOne', `task ${taskId} runs and was never created`);
    }
    const key = keyOf(task);
    const running = this.#running.get(key) ?? new Set();
    this.#running.set(key, running);
    const mayOverlap = this.#startFirst.has(task.serviceId);
    const others = [...running].filter(
      (id) => !this.#isExempt(id) && !(mayOverlap && id === task.replaces) && !this.#isInOtherSet(task, id),
    );
    const othersMax = mayOverlap ? this.#surgeOf([taskId, ...others]) : 0;
    if (others.length > othersMax && !this.#isExempt(taskId)) {
      throw new Violation(
        'anytime_slotRunsOne',
        `tasks ${[taskId, ...others].join(' and ')} all run in ${task.serviceName}.${String(task.slot)}`,
      );
    }
    running.add(taskId);
  }

  onEnded(taskId: string): void {
    const task = this.#tasks.get(taskId);
    if (task !== undefined) {
      this.#running.get(keyOf(task))?.delete(taskId);
    }
  }

  /** A removed slot may be refilled while its old task is still stopping. */
  #isExempt(taskId: string): boolean {
    const task = this.#tasks.get(taskId);
    return task === undefined || task.desiredState === 'remove' || this.#lost.has(taskId);
  }
}

function keyOf(task: Task): string {
  return `${task.serviceId}/${task.targetTaskId ?? slotOrNodeOf(task)}`;
}

function isStartFirst(service: Service): boolean {
  return (
    service.prefersStartFirst === true ||
    service.spec.update?.order === 'start-first' ||
    service.spec.rollback?.order === 'start-first'
  );
}
