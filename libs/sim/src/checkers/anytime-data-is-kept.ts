import { Violation } from '@skep/orchestrator/checkers';

/** A copy of a volume: the ids of the writes that it holds. */
export interface Copy {
  readonly nodeId: string;
  readonly name: string;
  readonly writes: readonly number[];
}

/** A running task. */
export interface Writer {
  readonly taskId: string;
  /** `service.slot`. It outlives the service object, as the bindings do. */
  readonly slot: string;
  /** Whether each slot of its service keeps a separate copy under one name. */
  readonly hasOwnCopy: boolean;
  /** A one-off task may write concurrently with the slot's own task. */
  readonly isOneOff: boolean;
}

const countMissing = (acknowledged: readonly number[], { writes }: Copy): number => {
  const held = new Set(writes);
  return acknowledged.filter((write) => !held.has(write)).length;
};

/**
 * The checkers for the data of volumes. They see what the hosts do, not what the cluster has recorded.
 *
 * - anytime_newestCopyIsUsed: no task starts on a copy of its data while a host has a newer one.
 * - anytime_taskHasItsData: a task starts only on a copy with every write that was acknowledged before.
 * - anytime_oneWriterPerSlot: two tasks of one slot never write a volume at the same time.
 * - anytime_lastCopyIsKept: a complete copy is deleted or overwritten only while another one exists.
 */
export class AnytimeDataIsKept {
  /** By volume name, then by slot; the key is empty where all tasks share the data. */
  readonly #acknowledged = new Map<string, Map<string, number[]>>();
  /** The task that writes, by volume name and slot. */
  readonly #writers = new Map<string, string>();
  #writeCount = 0;

  get writeCount(): number {
    return this.#writeCount;
  }

  /** Whether a copy has every write that was acknowledged for a slot. */
  isComplete(writer: Pick<Writer, 'slot' | 'hasOwnCopy'>, copy: Copy): boolean {
    return countMissing(this.#historyOf(writer, copy.name), copy) === 0;
  }

  /** `all` are the copies of that name on all hosts. */
  onStarted(writer: Writer, copy: Copy, all: readonly Copy[]): void {
    const { taskId, slot } = writer;
    const task = `task ${taskId} of ${slot} on ${copy.nodeId}`;
    const missing = countMissing(this.#historyOf(writer, copy.name), copy);
    const newer =
      missing > 0 && copy.writes.length > 0 ? all.find((each) => this.isComplete(writer, each)) : undefined;
    if (newer !== undefined) {
      throw new Violation(
        'anytime_newestCopyIsUsed',
        `${task} starts on a copy of ${copy.name} that is ${String(missing)} writes behind the one on ${newer.nodeId}`,
      );
    }
    if (missing > 0) {
      throw new Violation(
        'anytime_taskHasItsData',
        `${task} starts on a copy of ${copy.name} that lacks ${String(missing)} writes`,
      );
    }
    if (writer.isOneOff) {
      return;
    }
    const other = this.#writers.get(`${copy.name}/${slot}`);
    if (other !== undefined) {
      throw new Violation(
        'anytime_oneWriterPerSlot',
        `${task} starts while ${other} still writes ${copy.name}`,
      );
    }
    this.#writers.set(`${copy.name}/${slot}`, taskId);
  }

  onEnded({ taskId, slot }: Writer, volume: string): void {
    if (this.#writers.get(`${volume}/${slot}`) === taskId) {
      this.#writers.delete(`${volume}/${slot}`);
    }
  }

  /** Returns the id of a new write, which counts as acknowledged to a client. */
  acknowledge(writer: Writer, volume: string): number {
    this.#writeCount += 1;
    this.#historyOf(writer, volume).push(this.#writeCount);
    return this.#writeCount;
  }

  /** `remaining` are the copies of that name on all hosts afterwards. */
  onDeleted(deleted: Copy, remaining: readonly Copy[]): void {
    for (const history of this.#acknowledged.get(deleted.name)?.values() ?? []) {
      const isComplete = (copy: Copy): boolean => countMissing(history, copy) === 0;
      if (history.length > 0 && isComplete(deleted) && !remaining.some(isComplete)) {
        throw new Violation(
          'anytime_lastCopyIsKept',
          `${deleted.nodeId} deleted the last complete copy of ${deleted.name}`,
        );
      }
    }
  }

  #historyOf({ slot, hasOwnCopy }: Pick<Writer, 'slot' | 'hasOwnCopy'>, volume: string): number[] {
    const bySlot = this.#acknowledged.get(volume) ?? new Map<string, number[]>();
    const key = hasOwnCopy ? slot : '';
    const history = bySlot.get(key) ?? [];
    this.#acknowledged.set(volume, bySlot.set(key, history));
    return history;
  }
}
