import type { LogsTask } from '@skep/contract';

/**
 * Assigns task indexes that are stable across connections. Each connection numbers tasks in its own order, which would
 * mislabel buffered lines.
 */
export class TaskNumbers {
  readonly #own = new Map<string, number>();
  #told = new Map<number, number>();

  /** Resets the mapping for a new connection. */
  connected(): void {
    this.#told = new Map();
  }

  /** Registers the connection's tasks and returns them with stable indexes. */
  add(tasks: readonly LogsTask[]): readonly LogsTask[] {
    return tasks.map(([told, id, service, slot, node, version]) => {
      const own = this.#own.get(id) ?? this.#own.size;
      this.#own.set(id, own);
      this.#told.set(told, own);
      return [own, id, service, slot, node, version];
    });
  }

  of(told: number): number {
    return this.#told.get(told) ?? told;
  }
}
