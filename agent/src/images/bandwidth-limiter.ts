import type { Timers } from '@skep/kernel';

interface Waiter {
  readonly bytes: number;
  readonly begin: () => void;
}

/** Bandwidth limiter with fair queuing across nodes, regardless of their number of connections. */
export class BandwidthLimiter {
  readonly #bytesPerSecond: number;
  readonly #timers: Timers;
  readonly #nowMs: () => number;
  /** Queues by node, in round-robin order. */
  readonly #queues = new Map<string, Waiter[]>();
  #freeAtMs = 0;
  #isScheduled = false;

  /** @param bytesPerSecond 0 means unlimited. */
  constructor(bytesPerSecond: number, timers: Timers, nowMs: () => number) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#timers = timers;
    this.#nowMs = nowMs;
  }

  /** Resolves when `bytes` may be sent to the node. */
  async acquire(nodeId: string, bytes: number): Promise<void> {
    if (this.#bytesPerSecond === 0) {
      return;
    }
    await new Promise<void>((begin) => {
      const queue = this.#queues.get(nodeId) ?? [];
      queue.push({ bytes, begin });
      this.#queues.set(nodeId, queue);
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled || this.#queues.size === 0) {
      return;
    }
    this.#isScheduled = true;
    this.#timers.after(Math.max(0, this.#freeAtMs - this.#nowMs()), () => {
      this.#isScheduled = false;
      this.#grantNext();
      this.#schedule();
    });
  }

  #grantNext(): void {
    const [nodeId, queue = []] = this.#queues.entries().next().value ?? [''];
    const waiter = queue.shift();
    this.#queues.delete(nodeId);
    if (queue.length > 0) {
      // Move the node to the back.
      this.#queues.set(nodeId, queue);
    }
    if (waiter !== undefined) {
      const beginMs = Math.max(this.#freeAtMs, this.#nowMs());
      this.#freeAtMs = beginMs + (waiter.bytes / this.#bytesPerSecond) * 1000;
      waiter.begin();
    }
  }
}
