import type { TaskPlan } from '../slots/task-plan.ts';
import { isAvailable, type Slot } from '../tasks/slot.ts';
import type { SlotProgress } from './slot-progress.ts';

export interface RolloutPlan extends TaskPlan {
  /** The progress of each slot, while a rollout is in progress. */
  progress?: RolloutProgress;
}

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
  readonly #queue: SlotProgress[];

  constructor(slots: readonly SlotProgress[]) {
    slots.forEach((progress) => this.#add(progress));
    this.#queue = slots.filter(({ phase }) => phase === 'dirty').sort((a, b) => byReplacementOrder(b, a));
  }

  get dirtyCount(): number {
    return this.#queue.length;
  }

  /** Returns the next slots to replace. */
  nextDirty(count: number): SlotProgress[] {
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
    const watched = [...this.#watched].sort((a, b) => bySlot(a.slot, b.slot));
    return { watched, total: this.#slots.size };
  }

  set(progress: SlotProgress): void {
    this.delete(progress.slot.key);
    this.#add(progress);
    if (progress.phase === 'dirty') {
      this.#queue.splice(this.#positionOf(progress), 0, progress);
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
      this.#queue.splice(this.#positionOf(progress), 1);
    }
  }

  #add(progress: SlotProgress): void {
    this.#slots.set(progress.slot.key, progress);
    this.#watched.add(progress);
  }

  /** Returns where a slot is in the queue, or where it belongs. */
  #positionOf(progress: SlotProgress): number {
    let [low, high] = [0, this.#queue.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (byReplacementOrder(this.#queue[middle] ?? progress, progress) > 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

const isQuiet = ({ phase, failedTask, isStopping, isOut }: SlotProgress): boolean =>
  (phase === 'dirty' || phase === 'done') && failedTask === undefined && !isStopping && !isOut;

const RANKS = { idle: 0, standby: 1, serving: 2, blocked: 3 } as const;

/**
 * Orders slots without an available task first, and blocked ones last. Standbys precede
 * the ready tasks, so that the traffic moves only once.
 */
function byReplacementOrder(a: SlotProgress, b: SlotProgress): number {
  return rankOf(a) - rankOf(b) || bySlot(a.slot, b.slot);
}

function rankOf({ isBlocked, old }: SlotProgress): number {
  if (isBlocked) {
    return RANKS.blocked;
  }
  if (old === undefined || !isAvailable(old)) {
    return RANKS.idle;
  }
  return old.status.readiness === 'standby' ? RANKS.standby : RANKS.serving;
}

function bySlot(a: Slot, b: Slot): number {
  return a.slot - b.slot || Number(a.key > b.key) - Number(a.key < b.key);
}
