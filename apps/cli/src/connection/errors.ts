import { isSwarmError } from '@skep/kernel';

/** Whether an error can mean that the manager is older than the endpoint. */
export function isMissingEndpoint(error: unknown): boolean {
  return isSwarmError(error, 'not_found') || isSwarmError(error, 'unimplemented');
}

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

/** A `catch` handler that returns undefined if {@link isMissingEndpoint}. */
export function ignoreMissingEndpoint(error: unknown): undefined {
  if (!isMissingEndpoint(error)) {
    throw error;
  }
}
