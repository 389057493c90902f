import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

export interface HostFailure {
  readonly name: string;
  readonly error: unknown;
}

/**
 * Returns the final error of a multi-host command, if any host failed. For several hosts it has only a count, because
 * their errors were printed as they occurred.
 */
export function summarizeFailures(
  failures: readonly HostFailure[],
  count: number,
  verb: string,
): SwarmError | undefined {
  const [first] = failures;
  if (first === undefined) {
    return undefined;
  }
  const code = isSwarmError(first.error) ? first.error.code : 'internal';
  return count === 1
    ? new SwarmError(code, `${first.name}: ${errorMessage(first.error)}`, { cause: first.error })
    : new SwarmError(
        code,
        `${String(failures.length)} of ${String(count)} hosts could not be ${verb}: ${failures.map(({ name }) => name).join(', ')}`,
      );
}
