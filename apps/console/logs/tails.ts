import { millisecondsOf } from './time.ts';

/** A node's clock may be ahead, so lines that arrive this soon after the first one also count as history. */
const HISTORY_MS = 3_000;

/** What one connection has delivered of a task. */
interface Delivery {
  readonly firstNs: bigint;
  /** Lines that were written before this time belong to the tail. */
  readonly openedAtMs: number;
  /** So do lines that arrive before this time. */
  readonly settledAtMs: number;
  /** The last line of earlier connections. */
  readonly knownNs: bigint | undefined;
  count: number;
}

interface TaskTail {
  readonly firstMs: number;
  lastNs: bigint;
  /** Set if lines before this time are missing. */
  cutMs: number | undefined;
}

/**
 * Tracks which part of each task's log is loaded. A node sends the last `tail` lines of each task, so a task that fills
 * its tail has older lines, and the merged log is complete only from the latest start of such a tail.
 */
export class Tails {
  readonly #tasks = new Map<number, TaskTail>();
  readonly #deliveries = new Map<number, Delivery>();
  /** Unreachable tasks. Their tail is read when their node returns. */
  readonly #delayed = new Set<number>();
  #tail = Number.POSITIVE_INFINITY;
  #openedAtMs = 0;
  #settledAtMs: number | undefined;
  #newestMs: number | undefined;

  /** The time of the newest line. */
  get newestMs(): number | undefined {
    return this.#newestMs;
  }

  /** Starts a connection that requests `tail` lines of each task, or all lines. */
  connected(tail: number | undefined, nowMs: number): void {
    this.#tail = tail ?? Number.POSITIVE_INFINITY;
    this.#openedAtMs = nowMs;
    this.#settledAtMs = undefined;
    this.#deliveries.clear();
    this.#delayed.clear();
  }

  /** Whether the connection may not have delivered all tails yet. */
  isLoading(nowMs: number): boolean {
    return this.#tail < Number.POSITIVE_INFINITY && nowMs < (this.#settledAtMs ?? Number.POSITIVE_INFINITY);
  }

  markUnreachable(task: number): void {
    this.#delayed.add(task);
  }

  /** Records a line. Returns false if an earlier connection has passed it. */
  accept(task: number, tsNs: string, nowMs: number): boolean {
    const ns = BigInt(tsNs);
    const ms = millisecondsOf(tsNs);
    const delivery = this.#deliveries.get(task) ?? this.#startDelivery(task, ns, nowMs);
    const tail = this.#tasks.get(task) ?? { firstMs: ms, lastNs: ns, cutMs: undefined };
    this.#tasks.set(task, tail);
    const { firstNs, knownNs } = delivery;
    if (ms <= delivery.openedAtMs || nowMs < delivery.settledAtMs) {
      delivery.count += 1;
      // A full tail that does not reach back to the known lines leaves a gap.
      if (delivery.count === this.#tail && (knownNs === undefined || firstNs > knownNs)) {
        tail.cutMs = millisecondsOf(String(firstNs));
      }
    }
    if (knownNs !== undefined && ns <= knownNs) {
      // The first connection ended before it showed that the tail was full.
      tail.cutMs ??= ms < tail.firstMs ? tail.firstMs : undefined;
      return false;
    }
    tail.lastNs = ns;
    this.#newestMs = Math.max(this.#newestMs ?? ms, ms);
    return true;
  }

  #startDelivery(task: number, firstNs: bigint, nowMs: number): Delivery {
    this.#settledAtMs ??= nowMs + HISTORY_MS;
    const isDelayed = this.#delayed.has(task);
    const delivery = {
      firstNs,
      openedAtMs: isDelayed ? nowMs : this.#openedAtMs,
      settledAtMs: isDelayed ? nowMs + HISTORY_MS : this.#settledAtMs,
      knownNs: this.#tasks.get(task)?.lastNs,
      count: 0,
    };
    this.#deliveries.set(task, delivery);
    return delivery;
  }

  /** Returns the time from which all tasks but the hidden ones are complete, or `undefined` if nothing is missing. */
  commonStartMs(hidden: readonly number[]): number | undefined {
    const ignored = new Set(hidden);
    let startMs: number | undefined;
    for (const [task, { cutMs }] of this.#tasks) {
      if (cutMs !== undefined && !ignored.has(task)) {
        startMs = Math.max(startMs ?? cutMs, cutMs);
      }
    }
    return startMs;
  }
}
