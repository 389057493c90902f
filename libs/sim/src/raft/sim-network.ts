import type { Prng } from '@skep/kernel';
import type { Message, RaftNode } from '@skep/raft';

import type { EventQueue } from '../core/event-queue.ts';
import type { Scenario } from './scenario.ts';

type Faults = Pick<Scenario, 'latencyMs' | 'lossShare' | 'duplicateShare' | 'reorderShare'>;

interface Peer {
  readonly isUp: boolean;
  readonly node: RaftNode | undefined;
  receive(message: Message): void;
  pump(): void;
}

interface NetworkOptions {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly faults: Faults;
  readonly memberOf: (raftId: number) => Peer | undefined;
  /** Whether the receiver accepts the sender's connection. By default it does. */
  readonly admits?: (message: Message) => boolean;
  /** Maps a member to its host. By default each member is a separate host. */
  readonly hostOf?: (raftId: number) => number;
}

/** Blocks the traffic between two groups of hosts. */
export interface Partition {
  readonly side: readonly number[];
  readonly others: readonly number[];
  /** Traffic from `others` still arrives. */
  readonly isOneWay?: boolean;
  /** The data path still works. */
  readonly isControlOnly?: boolean;
}

export function blocks({ side, others, isOneWay = false }: Partition, from: number, to: number): boolean {
  return (
    (side.includes(from) && others.includes(to)) || (!isOneWay && side.includes(to) && others.includes(from))
  );
}

/** Simulated Raft transport with delay, loss, duplication, reordering, and symmetric or asymmetric partitions. */
export class SimNetwork {
  readonly #options: NetworkOptions;
  #faults: Faults;
  #partitions: readonly Partition[] = [];
  sentCount = 0;

  constructor(options: NetworkOptions) {
    this.#options = options;
    this.#faults = options.faults;
  }

  /** Starts a partition. Returns a function that heals only this one. */
  partition(partition: Partition): () => void {
    this.#partitions = [...this.#partitions, partition];
    return () => {
      this.#partitions = this.#partitions.filter((each) => each !== partition);
    };
  }

  /** Reports whether control traffic from one host to another is blocked. */
  isCut(from: number, to: number): boolean {
    return this.#partitions.some((each) => blocks(each, from, to));
  }

  isDataPathCut(from: number, to: number): boolean {
    return this.#partitions.some((each) => each.isControlOnly !== true && blocks(each, from, to));
  }

  /** Whether two hosts can reach each other in both directions. */
  areConnected(a: number, b: number): boolean {
    return !this.isCut(a, b) && !this.isCut(b, a);
  }

  #isBlocked({ from, to }: Message): boolean {
    const { hostOf } = this.#options;
    return this.isCut(hostOf?.(from) ?? from, hostOf?.(to) ?? to);
  }

  heal(): void {
    this.#partitions = [];
  }

  /** Stops injecting faults. */
  stopFaults(): void {
    this.heal();
    this.#faults = { latencyMs: [1, 5], lossShare: 0, duplicateShare: 0, reorderShare: 0 };
  }

  /** Sends a message. Returns false if the sender can tell that it was not sent. */
  send(message: Message): boolean {
    this.sentCount += 1;
    if (this.#isBlocked(message) || this.#options.random.chance(this.#faults.lossShare)) {
      return false;
    }
    this.#schedule(message);
    if (this.#options.random.chance(this.#faults.duplicateShare)) {
      this.#schedule(message);
    }
    return true;
  }

  #schedule(message: Message): void {
    const { queue, random } = this.#options;
    const factor = random.chance(this.#faults.reorderShare) ? 1 + random.nextInt(10) : 1;
    queue.after(drawLatencyMs(random, this.#faults.latencyMs) * factor, () => this.#deliver(message));
  }

  #deliver(message: Message): void {
    const { memberOf, admits } = this.#options;
    const receiver = memberOf(message.to);
    // A partition that started after the message was sent also drops it.
    const hasArrived = !this.#isBlocked(message) && receiver?.isUp === true && admits?.(message) !== false;
    if (hasArrived) {
      receiver.receive(message);
    }
    // Like a real connection, report the outcome of a snapshot transfer to its sender.
    if (message.type === 'snapshot') {
      const sender = memberOf(message.from);
      sender?.node?.reportSnapshot(message.to, hasArrived);
      sender?.pump();
    }
  }
}

/** Draws uniformly from an inclusive range. */
export function drawLatencyMs(random: Prng, [min, max]: Scenario['latencyMs']): number {
  return min + random.nextInt(max - min + 1);
}
