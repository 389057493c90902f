import { SwarmError } from '@skep/kernel';

interface Waiter {
  readonly resolve: (value: { readonly logIndex: number }) => void;
  readonly reject: (error: Error) => void;
  readonly deadline: Deadline;
}

/** One timer for proposals with consecutive IDs and the same timeout. */
interface Deadline {
  readonly timeoutMs: number;
  readonly timer: NodeJS.Timeout;
  lastId: number;
  pendingCount: number;
}

/** The promises of proposals, by ID. The proposals of one batch share a timer, because one for each would cost more than its encoding. */
export class ProposalWaiters {
  readonly #waiters = new Map<number, Waiter>();
  #current: Deadline | undefined;

  get size(): number {
    return this.#waiters.size;
  }

  /** `id` must be one more than the previous ID. */
  add(id: number, timeoutMs: number): Promise<{ readonly logIndex: number }> {
    if (this.#current?.timeoutMs !== timeoutMs) {
      this.#current = this.#startDeadline(id, timeoutMs);
    }
    const deadline = this.#current;
    deadline.lastId = id;
    deadline.pendingCount += 1;
    return new Promise((resolve, reject) => {
      this.#waiters.set(id, { resolve, reject, deadline });
    });
  }

  /** Later proposals get a new timer. */
  endBatch(): void {
    this.#current = undefined;
  }

  resolve(id: number, logIndex: number): void {
    this.#take(id)?.resolve({ logIndex });
  }

  reject(id: number, error: Error): void {
    this.#take(id)?.reject(error);
  }

  rejectAll(error: Error): void {
    [...this.#waiters.keys()].forEach((id) => this.reject(id, error));
  }

  #startDeadline(firstId: number, timeoutMs: number): Deadline {
    const timer = setTimeout(() => {
      const message = `the managers did not confirm the change within ${timeoutMs.toFixed(0)} ms; it may still be applied`;
      for (let id = firstId; id <= deadline.lastId; id += 1) {
        this.#take(id)?.reject(new SwarmError('deadline_exceeded', message));
      }
    }, timeoutMs);
    const deadline: Deadline = { timeoutMs, timer, lastId: firstId, pendingCount: 0 };
    return deadline;
  }

  #take(id: number): Waiter | undefined {
    const waiter = this.#waiters.get(id);
    if (waiter !== undefined) {
      this.#waiters.delete(id);
      waiter.deadline.pendingCount -= 1;
      if (waiter.deadline.pendingCount === 0) {
        clearTimeout(waiter.deadline.timer);
        this.#current = this.#current === waiter.deadline ? undefined : this.#current;
      }
    }
    return waiter;
  }
}
