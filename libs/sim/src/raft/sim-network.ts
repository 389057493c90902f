import type { Prng } from '@skep/kernel';
import type { Message } from '@skep/raft';

import type { EventQueue } from '../core/event-queue.ts';
import type { Scenario } from './scenario.ts';

type Faults = Pick<Scenario, 'latencyMs' | 'lossShare' | 'duplicateShare' | 'reorderShare'>;

/** Simulated Raft transport with delay, loss, duplication, reordering, and symmetric or asymmetric partitions. */
export class SimNetwork {
  readonly #queue: EventQueue;
  readonly #random: Prng;
  readonly #deliver: (message: Message) => void;
  readonly #onLost: (message: Message) => void;
  readonly #hostOf: (raftId: number) => number;
  #faults: Faults;
  /** Blocked directions, as `from>to`. */
  readonly #cut = new Set<string>();
  sentCount = 0;
  lostCount = 0;

  constructor(options: {
    readonly queue: EventQueue;
    readonly random: Prng;
    readonly faults: Faults;
    readonly deliver: (message: Message) => void;
    /** Called for a message that was sent but is dropped in flight. */
    readonly onLost: (message: Message) => void;
    /** Maps a member to its host. By default each member is a separate host. */
    readonly hostOf?: (raftId: number) => number;
  }) {
    this.#queue = options.queue;
    this.#random = options.random;
    this.#faults = options.faults;
    this.#deliver = options.deliver;
    this.#onLost = options.onLost;
    this.#hostOf = options.hostOf ?? ((raftId) => raftId);
  }

  /** Partitions `side` from `others`. With `oneWay`, traffic from `others` still arrives. */
  partition(side: readonly number[], others: readonly number[], oneWay: boolean): void {
    for (const from of side) {
      for (const to of others) {
        this.#cut.add(`${String(from)}>${String(to)}`);
        if (!oneWay) {
          this.#cut.add(`${String(to)}>${String(from)}`);
        }
      }
    }
  }

  /** Reports whether traffic from one host to another is blocked. */
  isCut(from: number, to: number): boolean {
    return this.#cut.has(`${String(from)}>${String(to)}`);
  }

  /** Whether two hosts can reach each other in both directions. */
  areConnected(a: number, b: number): boolean {
    return !this.isCut(a, b) && !this.isCut(b, a);
  }

  #isBlocked({ from, to }: Message): boolean {
    return this.isCut(this.#hostOf(from), this.#hostOf(to));
  }

  heal(): void {
    this.#cut.clear();
  }

  /** Stops injecting faults. */
  stopFaults(): void {
    this.heal();
    this.#faults = { latencyMs: [1, 5], lossShare: 0, duplicateShare: 0, reorderShare: 0 };
  }

  /** Sends a message. Returns false if the sender can tell that it was not sent. */
  send(message: Message): boolean {
    this.sentCount += 1;
    if (this.#isBlocked(message) || this.#random.chance(this.#faults.lossShare)) {
      this.lostCount += 1;
      return false;
    }
    this.#schedule(message);
    if (this.#random.chance(this.#faults.duplicateShare)) {
      this.#schedule(message);
    }
    return true;
  }

  #schedule(message: Message): void {
    const [low, high] = this.#faults.latencyMs;
    const factor = this.#random.chance(this.#faults.reorderShare) ? 1 + this.#random.nextInt(10) : 1;
    const delayMs = (low + this.#random.nextInt(high - low + 1)) * factor;
    this.#queue.after(delayMs, () => {
      // A partition that started in the meantime also drops the message.
      if (!this.#isBlocked(message)) {
        this.#deliver(message);
      } else {
        this.#onLost(message);
      }
    });
  }
}
