import { SwarmError, isSwarmError } from '@skep/kernel';

/** Every released manager has this text in its error for an unknown route. */
const UNKNOWN_ROUTE = /no such address/;

/** A `catch` handler that explains why a manager lacks the endpoints of projects. */
export function explainOldManager(error: unknown): never {
  throw isSwarmError(error, 'not_found') && UNKNOWN_ROUTE.test(error.message)
    ? new SwarmError('unimplemented', 'projects require managers of version 0.4.0; upgrade them', {
        cause: error,
      })
    : error;
}
