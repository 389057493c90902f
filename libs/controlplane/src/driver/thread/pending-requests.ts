import { SwarmError, type ErrorCode } from '@skep/kernel';

interface PendingRequest {
  readonly deadlineTick: number;
  readonly isDone: () => boolean;
  readonly answer: (error?: unknown) => void;
  readonly late: readonly [ErrorCode, string];
}

/** Requests that wait for a condition, with a deadline in ticks. */
export class PendingRequests {
  #waiting: PendingRequest[] = [];
  #tick = 0;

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
        request.answer();
        return true;
      }
    } catch (error) {
      request.answer(error);
      return true;
    }
    if (this.#tick >= request.deadlineTick) {
      request.answer(new SwarmError(...request.late));
      return true;
    }
    return false;
  }
}
