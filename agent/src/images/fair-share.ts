import type { Timers } from '@skep/kernel';

interface Turn {
  readonly bytes: number;
  readonly begin: () => void;
}

/** Bandwidth limiter with fair queuing across nodes, regardless of their number of connections. */
export class FairShare {
  readonly #bytesPerSecond: number;
  readonly #timers: Timers;
  readonly #nowMs: () => number;
  /** Queues by node, in round-robin order. */
  readonly #waiting = new Map<string, Turn[]>();
  #freeAtMs = 0;
  #isTurnSet = false;

  /** @param bytesPerSecond 0 means unlimited. */
  constructor(bytesPerSecond: number, timers: Timers, nowMs: () => number) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#timers = timers;
    this.#nowMs = nowMs;
  }

  /** Resolves when `bytes` may be sent to the node. */
  async take(nodeId: string, bytes: number): Promise<void> {
    if (this.#bytesPerSecond === 0) {
      return;
    }
    await new Promise<void>((begin) => {
      const turns = this.#waiting.get(nodeId) ?? [];
      turns.push({ bytes, begin });
      this.#waiting.set(nodeId, turns);
      this.#setTurn();
    });
  }

  #setTurn(): void {
    if (this.#isTurnSet || this.#waiting.size === 0) {
      return;
    }
    this.#isTurnSet = true;
    this.#timers.after(Math.max(0, this.#freeAtMs - this.#nowMs()), () => {
      this.#isTurnSet = false;
      this.#giveTurn();
      this.#setTurn();
    });
  }

  #giveTurn(): void {
    const [nodeId, turns = []] = this.#waiting.entries().next().value ?? [''];
    const turn = turns.shift();
    this.#waiting.delete(nodeId);
    if (turns.length > 0) {
      // Move the node to the back.
      this.#waiting.set(nodeId, turns);
    }
    if (turn !== undefined) {
      const beginMs = Math.max(this.#freeAtMs, this.#nowMs());
      this.#freeAtMs = beginMs + (turn.bytes / this.#bytesPerSecond) * 1000;
      turn.begin();
    }
  }
}
