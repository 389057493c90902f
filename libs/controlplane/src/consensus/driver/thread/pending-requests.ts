import { SwarmError, type ErrorCode } from '@skep/kernel';

interface PendingRequest {
  readonly deadlineTick: number;
  readonly isDone: () => boolean;
  readonly done: (error?: unknown) => void;
  readonly timeoutError: readonly [ErrorCode, string];
}

/** Requests that wait for a condition, with a deadline in ticks. */
export class PendingRequests {
  #waiting: PendingRequest[] = [];
  #tick = 0;

  get size(): number {
    return this.#waiting.length;
  }

  /** Completes the request when `isDone` returns true or throws, or with `timeoutError` after `ticks`. */
  add(ticks: number, request: Omit<PendingRequest, 'deadlineTick'>): void {
    this.#waiting.push({ ...request, deadlineTick: this.#tick + ticks });
    this.check();
  }

  tick(): void {
    this.#tick += 1;
    this.check();
  }

  /** Evaluates the conditions. Call it after every state change. */
  check(): void {
    this.#waiting = this.#waiting.filter((request) => !this.#settle(request));
  }

  #settle(request: PendingRequest): boolean {
    try {
      if (request.isDone()) {
        request.done();
        return true;
      }
    } catch (error) {
      request.done(error);
      return true;
    }
    if (this.#tick >= request.deadlineTick) {
      request.done(new SwarmError(...request.timeoutError));
      return true;
    }
    return false;
  }
}
