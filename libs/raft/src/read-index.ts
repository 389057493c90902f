/** One linearizable read that waits for confirmation. */
export interface ReadRequest {
  /** The requesting member. */
  readonly from: number;
  /** The requester's ID for the request. */
  readonly context: number;
}

/** A confirmed read. It can be served from local state once `logIndex` is applied. */
export interface ReadState {
  readonly context: number;
  readonly logIndex: number;
}

interface Round {
  readonly number: number;
  readonly logIndex: number;
  readonly sentTick: number;
  readonly requests: readonly ReadRequest[];
  readonly acks: Set<number>;
}

/** The requests of one confirmed round, with their read index. */
export interface ConfirmedReads {
  readonly logIndex: number;
  /** The leader's tick when the heartbeat was sent. A quorum acknowledged it at or after that time. */
  readonly sentTick: number;
  readonly requests: readonly ReadRequest[];
}

/**
 * Reads that wait for a quorum to confirm the leadership (thesis, section 6.4). Requests are batched into heartbeat
 * rounds, so the message cost is per round and not per read.
 */
export class ReadIndexQueue {
  #waiting: ReadRequest[] = [];
  #rounds: Round[] = [];
  #lastRound = 0;

  get size(): number {
    return this.#rounds.reduce((sum, round) => sum + round.requests.length, this.#waiting.length);
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** The newest unconfirmed round, which the next heartbeat carries, or 0 if there is none. */
  get pendingRound(): number {
    return this.#rounds.at(-1)?.number ?? 0;
  }

  add(request: ReadRequest): void {
    this.#waiting.push(request);
  }

  /** Starts a round for all queued requests, at the current commit index and leader tick. */
  startRound(round: { readonly logIndex: number; readonly self: number; readonly sentTick: number }): void {
    this.#lastRound += 1;
    this.#rounds.push({
      number: this.#lastRound,
      logIndex: round.logIndex,
      sentTick: round.sentTick,
      requests: this.#waiting,
      acks: new Set([round.self]),
    });
    this.#waiting = [];
  }

  /** Records an acknowledgement of `round`, which also counts for all earlier rounds. */
  acknowledge(round: number, from: number): void {
    for (const item of this.#rounds) {
      if (item.number <= round) {
        item.acks.add(from);
      }
    }
  }

  /** Removes and returns the confirmed rounds. A confirmed round confirms all earlier ones. */
  takeConfirmed(isQuorum: (acks: ReadonlySet<number>) => boolean): readonly ConfirmedReads[] {
    const index = this.#rounds.findLastIndex((round) => isQuorum(round.acks));
    return this.#rounds.splice(0, index + 1);
  }

  /** Removes and returns the requests that are not in a round yet. */
  takeWaiting(): readonly ReadRequest[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  /** Drops all requests when leadership is lost. Round numbers are not reset. */
  clear(): void {
    this.#waiting = [];
    this.#rounds = [];
  }
}
