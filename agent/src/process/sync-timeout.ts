import { runInNewContext } from 'node:vm';

/** A pattern with catastrophic backtracking must not block swarmd. */
const TIMEOUT_MS = 500;

/** Interrupts synchronous work that takes too long. @throws an error with the code `ERR_SCRIPT_EXECUTION_TIMEOUT`. */
export function withSyncTimeout<T>(work: () => T): T {
  return runInNewContext('work()', { work }, { timeout: TIMEOUT_MS }) as T;
}
