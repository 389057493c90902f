/**
 * A violated invariant: a bug in Skep, never an external condition. Only the top level of a process catches it. That
 * handler logs it and exits with {@link INVARIANT_EXIT_CODE}, so that the supervisor restarts the process.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Exit code after an invariant violation (sysexits: EX_SOFTWARE). */
export const INVARIANT_EXIT_CODE = 70;

/** Throws an {@link InvariantError} when `condition` is false. For programmer errors only; bad input is a `SwarmError`. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) {
    throw new InvariantError(message);
  }
}

/** Marks a branch that the type system proves unreachable; reaching it at run time is an invariant failure. */
export function assertNever(value: never, what: string): never {
  throw new InvariantError(`unexpected ${what}: ${JSON.stringify(value)}`);
}

/** Returns `value`, or throws an {@link InvariantError} if it is null or undefined. */
export function present<T>(value: T | null | undefined, what: string): T {
  if (value === null || value === undefined) {
    throw new InvariantError(`${what} is missing`);
  }
  return value;
}
