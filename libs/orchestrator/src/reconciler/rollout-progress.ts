import { isAvailable, type Slot, type SlotFacts } from '../tasks/slot.ts';
import type { SlotProgress } from './slot-progress.ts';

/** The slots that can affect the next step of a rollout. `watched` may include others too. */
export interface WatchedSlots {
  readonly watched: readonly SlotProgress[];
  /** The number of all slots. */
  readonly total: number;
}

export const watchAll = (slots: readonly SlotProgress[]): WatchedSlots => ({
  watched: slots,
  total: slots.length,
});

/**
 * The progress of each slot in a rollout. Most slots either wait for their turn or are done, so a step reads only the
 * others, and the head of the queue.
 */
export class RolloutProgress {
  readonly #slots = new Map<string, SlotProgress>();
  readonly #watched = new Set<SlotProgress>();
  /** The dirty slots. The next one to replace is last. */
  readonly #queue: SlotFacts[];

  constructor(slots: readonly SlotProgress[]) {
    slots.forEach((progress) => this.#add(progress));
    this.#queue = slots
      .flatMap(({ phase, facts }) => (phase === 'dirty' ? facts : []))
      .sort((a, b) => byReplacementOrder(b, a));
  }

  get dirtyCount(): number {
    return this.#queue.length;
  }

  /** Returns the next slots to replace. */
  nextDirty(count: number): SlotFacts[] {
    return this.#queue.slice(Math.max(0, this.#queue.length - count)).reverse();
  }

  all(): SlotProgress[] {
    return [...this.#slots.values()];
  }

  /** Returns the slots that are changing or have failed, and those that were done after `doneAfterMs`. */
  watch(doneAfterMs: number): WatchedSlots {
    for (const progress of this.#watched) {
      if (isQuiet(progress) && (progress.doneAtMs ?? -Infinity) <= doneAfterMs) {
        this.#watched.delete(progress);
      }
    }
    const watched = [...this.#watched].sort((a, b) => bySlot(a.facts.slot, b.facts.slot));
    return { watched, total: this.#slots.size };
  }

  set(progress: SlotProgress): void {
    this.delete(progress.facts.slot.key);
    this.#add(progress);
    if (progress.phase === 'dirty') {
      this.#queue.splice(this.#positionOf(progress.facts), 0, progress.facts);
    }
  }

  delete(key: string): void {
    const progress = this.#slots.get(key);
    if (progress === undefined) {
      return;
    }
    this.#slots.delete(key);
    this.#watched.delete(progress);
    if (progress.phase === 'dirty') {
      this.#queue.splice(this.#positionOf(progress.facts), 1);
    }
  }

  #add(progress: SlotProgress): void {
    this.#slots.set(progress.facts.slot.key, progress);
    this.#watched.add(progress);
  }

  /** Returns where a slot is in the queue, or where it belongs. */
  #positionOf(facts: SlotFacts): number {
    let [low, high] = [0, this.#queue.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (byReplacementOrder(this.#queue[middle] ?? facts, facts) > 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

const isQuiet = ({ phase, failedTask, stopOldAtMs, facts }: SlotProgress): boolean =>
  phase !== 'moving' && failedTask === undefined && stopOldAtMs === undefined && facts.stopping.length === 0;

const RANKS = { idle: 0, standby: 1, serving: 2, blocked: 3 } as const;

/**
 * Orders slots without an available task first, and slots that may have to wait for disk space last. Standbys precede
 * the ready tasks, so that the traffic moves only once.
 */
function byReplacementOrder(a: SlotFacts, b: SlotFacts): number {
  return rankOf(a) - rankOf(b) || bySlot(a.slot, b.slot);
}

function rankOf({ isOnFullDisk, outdated }: SlotFacts): number {
  const task = outdated.find(isAvailable);
  if (isOnFullDisk === true) {
    return RANKS.blocked;
  }
  if (task === undefined) {
    return RANKS.idle;
  }
  return task.status.readiness === 'standby' ? RANKS.standby : RANKS.serving;
}

function bySlot(a: Slot, b: Slot): number {
  return a.slot - b.slot || Number(a.key > b.key) - Number(a.key < b.key);
}
