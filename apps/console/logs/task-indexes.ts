import type { LogsTask } from '@skep/contract';

/**
 * Assigns task indexes that are stable across connections. Each connection numbers tasks in its own order, which would
 * mislabel buffered lines.
 */
export class TaskIndexes {
  readonly #byId = new Map<string, LogsTask>();

  get size(): number {
    return this.#byId.size;
  }

  /** In the order of their indexes. */
  list(): readonly LogsTask[] {
    return [...this.#byId.values()];
  }

  /** Registers a task of a connection, and returns it with its stable index. */
  add([, id, ...rest]: LogsTask): LogsTask {
    const task = this.#byId.get(id) ?? [this.#byId.size, id, ...rest];
    this.#byId.set(id, task);
    return task;
  }
}
