import { errorMessage, escapeLine } from '@skep/kernel';
import type { AttemptFailure } from '@skep/orchestrator';

const DETAIL_CHARS_MAX = 500;

/** A failed attempt to obtain a certificate, with its reason. */
export class IssuanceError extends Error {
  readonly failure: AttemptFailure;

  constructor(failure: AttemptFailure) {
    super(failure.params['detail'] ?? failure.code);
    this.failure = failure;
  }
}

/** Turns an error or a server's message into one line that fits in a sentence. */
export function detailOf(error: unknown): string {
  // A failed connection to a name with several addresses has an empty message.
  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const text = errorMessage(cause).replace(/\s+/g, ' ').trim().replace(/\.$/, '');
  return escapeLine(text).slice(0, DETAIL_CHARS_MAX) || 'no details';
}

/** Returns a rejection handler that gives other errors the reason `code`. */
export function failAs(
  code: AttemptFailure['code'],
  params: AttemptFailure['params'] = {},
): (error: unknown) => never {
  return (error) => {
    throw error instanceof IssuanceError
      ? error
      : new IssuanceError({ code, params: { ...params, detail: detailOf(error) } });
  };
}
