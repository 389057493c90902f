import { SwarmError } from './errors.ts';

/** An input has exceeded a limit. Processing must stop, because a partial result would be wrong. */
export class LimitError extends SwarmError {
  constructor(message: string) {
    super('invalid_argument', message);
  }
}

/** Whether an error is a {@link LimitError}, or wraps one. */
export function isLimitError(error: unknown): error is Error {
  return error instanceof LimitError || (error instanceof Error && isLimitError(error.cause));
}

/** A limit on the total size or work of an expansion. All parts of the expansion spend from the same budget. */
export class Budget {
  #remaining: number;
  readonly #message: string;

  constructor(total: number, message: string) {
    this.#remaining = total;
    this.#message = message;
  }

  /** @throws LimitError if the budget is exhausted. */
  spend(amount: number): void {
    this.#remaining -= amount;
    if (this.#remaining < 0) {
      throw new LimitError(this.#message);
    }
  }
}
