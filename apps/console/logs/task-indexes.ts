import type { LogsTask } from '@skep/contract';

/**
 * Assigns task indexes that are stable across connections. Each connection numbers tasks in its own order, which would
 * mislabel buffered lines.
 */
export class TaskIndexes {
  readonly #byId = new Map<string, number>();
  #byRemoteIndex = new Map<number, number>();

  /** Resets the mapping for a new connection. */
  connected(): void {
    this.#byRemoteIndex = new Map();
  }

  /** Registers the connection's tasks and returns them with stable indexes. */
  add(tasks: readonly LogsTask[]): readonly LogsTask[] {
    return tasks.map(([remoteIndex, id, service, slot, node, version]) => {
      const index = this.#byId.get(id) ?? this.#byId.size;
      this.#byId.set(id, index);
      this.#byRemoteIndex.set(remoteIndex, index);
      return [index, id, service, slot, node, version];
    });
  }

  of(remoteIndex: number): number {
    return this.#byRemoteIndex.get(remoteIndex) ?? remoteIndex;
  }
}
