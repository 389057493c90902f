import { slotOrNodeOf, type Node, type Service, type Task } from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { CreationOrder, RecentEntries, isLost, isWanted } from './observations.ts';
import { Violation } from './violation.ts';

interface TrackedTask {
  task: Task;
  /** The service has been start-first at some time since this task was planned, so it may run next to older tasks. */
  startsFirst: boolean;
  /** The leader cannot stop it: it is lost, or was stopped or is running on a node that is not ready. */
  isCutOff: boolean;
  /** The tasks of its slot at the time of its return. They may have been started in its absence. */
  readonly substitutes: Set<string>;
}

/** Invariant, checked on the engines of reachable nodes: a slot runs at most one container, or two with start-first. */
export class SlotExclusivityChecker {
  readonly #tasks = new Map<string, TrackedTask>();
  readonly #order = new CreationOrder();
  /** The nodes that were not ready, and the services that were start-first, until one of the last entries. */
  readonly #recent = new RecentEntries();
  /** Whether a revision is start-first, by service and spec version. */
  readonly #startsFirst = new Map<string, boolean>();
  /** The versions that have been on trial, by service. */
  readonly #staged = new Map<string, Set<number>>();
  readonly #running = new Map<string, Set<TrackedTask>>();

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    this.#recent.advance();
    this.#order.onApplied(events);
    for (const event of events) {
      if (event.kind === 'service' && event.new !== undefined) {
        this.#trackService(event.old, event.new);
      } else if (event.kind === 'node' && event.old !== undefined && !isReady(event.old)) {
        this.#recent.mark(`node/${event.id}`);
      }
    }
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        this.#trackTask(tx, event.new);
      } else if (event.kind === 'node') {
        tx.tasksByNode(event.id).forEach((task) => this.#trackTask(tx, task));
      } else if (event.kind === 'service') {
        tx.tasksByService(event.id).forEach((task) => this.#trackTask(tx, task));
      }
    }
  }

  #trackService(before: Service | undefined, service: Service): void {
    const { id, spec, specVersion, prefersStartFirst, stagedUpdate } = service;
    if (before !== undefined && isStartFirst(before)) {
      this.#recent.mark(`service/${id}`);
    }
    this.#startsFirst.set(`${id}/${String(specVersion)}`, isStartFirst({ spec, prefersStartFirst }));
    if (stagedUpdate !== undefined) {
      this.#staged.set(id, (this.#staged.get(id) ?? new Set<number>()).add(stagedUpdate.specVersion));
    }
  }

  #trackTask(tx: ReadTx, task: Task): void {
    const tracked = this.#tasks.get(task.id) ?? {
      task,
      startsFirst: this.#recent.has(`service/${task.serviceId}`),
      isCutOff: false,
      substitutes: new Set(),
    };
    const before = tracked.task;
    tracked.task = task;
    this.#tasks.set(task.id, tracked);

    // A drain or a restart follows the order of the revision that it starts, which can be the last good one.
    const isOwnOrder = this.#startsFirst.get(`${task.serviceId}/${String(task.specVersion)}`) === true;
    const service = tx.get('service', task.serviceId);
    tracked.startsFirst ||= (service !== undefined && isStartFirst(service)) || isOwnOrder;

    if (task.nodeId !== undefined) {
      this.#trackNode(tx, tracked, before);
    }
  }

  #trackNode(tx: ReadTx, tracked: TrackedTask, before: Task): void {
    const { task } = tracked;
    const { nodeId = '' } = task;
    const node = tx.get('node', nodeId);
    const isLateStop = isWanted(before) && !isWanted(task) && this.#recent.has(`node/${nodeId}`);
    if (isLost(task) || !isReady(node) || isLateStop) {
      tracked.isCutOff = true;
    } else if (tracked.isCutOff && isWanted(task)) {
      tracked.isCutOff = false;
      tx.tasksBySlot(task.serviceId, task.slot).forEach(({ id }) => tracked.substitutes.add(id));
    }
  }

  onStarted(taskId: string): void {
    const started = this.#tasks.get(taskId);
    if (started === undefined) {
      throw new Violation('anytime_slotRunsOne', `task ${taskId} runs and was never created`);
    }
    const { task } = started;
    const running = this.#running.get(keyOf(task)) ?? new Set();
    this.#running.set(keyOf(task), running);
    const others = [...running].filter((other) => this.#competes(started, other));
    const newerOf = (other: TrackedTask): TrackedTask =>
      this.#order.isBefore(task, other.task) ? other : started;
    if (others.length > 1 || !others.every((other) => newerOf(other).startsFirst)) {
      const ids = [started, ...others].map((each) => each.task.id);
      throw new Violation(
        'anytime_slotRunsOne',
        `tasks ${ids.join(' and ')} all run in ${task.serviceName}.${String(task.slot)}`,
      );
    }
    running.add(started);
  }

  onEnded(taskId: string): void {
    const tracked = this.#tasks.get(taskId);
    if (tracked !== undefined) {
      this.#running.get(keyOf(tracked.task))?.delete(tracked);
    }
  }

  /** Whether two tasks of a slot count against its limit together. */
  #competes(a: TrackedTask, b: TrackedTask): boolean {
    const wasAway = (one: TrackedTask, other: TrackedTask): boolean =>
      one.isCutOff || one.substitutes.has(other.task.id);
    // The revisions before, on and after a trial have separate slots.
    const isInOtherSet = [...(this.#staged.get(a.task.serviceId) ?? [])].some(
      (version) => Math.sign(a.task.specVersion - version) !== Math.sign(b.task.specVersion - version),
    );
    return !wasAway(a, b) && !wasAway(b, a) && !isInOtherSet;
  }
}

const isReady = (node: Node | undefined): boolean => node?.status.state === 'ready';

function keyOf(task: Task): string {
  return `${task.serviceId}/${task.targetTaskId ?? slotOrNodeOf(task)}`;
}

/** A service with a domain can default to start-first. Drains and moves follow the update order, also after a rollback. */
function isStartFirst({
  spec,
  updateStatus,
  prefersStartFirst,
}: Pick<Service, 'spec' | 'updateStatus' | 'prefersStartFirst'>): boolean {
  const hasDomain = Object.keys(spec.labels ?? {}).some((key) => key.startsWith('skep.domain'));
  const policies =
    updateStatus?.state.startsWith('rollback') === true ? [spec.update, spec.rollback] : [spec.update];
  return policies.some(
    (policy) =>
      (policy?.order ?? (hasDomain && prefersStartFirst === true ? 'start-first' : '')) === 'start-first',
  );
}
