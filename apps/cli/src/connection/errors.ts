import { isSwarmError } from '@skep/kernel';

/** A `catch` handler that returns undefined for an object that does not exist. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isSwarmError(error, 'not_found')) {
    throw error;
  }
}

/** A `catch` handler for details that a token for one stack cannot read, such as nodes. */
export function ignoreDenied(error: unknown): undefined {
  if (!isSwarmError(error, 'permission_denied')) {
    throw error;
  }
}
