import { ERROR_MAPPINGS, errorMessage, isSwarmError } from '@skep/kernel';

export interface ErrorBody {
  readonly message: string;
}

export interface ErrorResponse {
  readonly status: number;
  readonly body: ErrorBody;
}

/** Docker's swarm error messages. Clients compare them verbatim. */
export const SWARM_MESSAGES = {
  notInSwarm: 'This node is not part of a swarm',
  alreadyInSwarm:
    'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
  notManager:
    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. " +
    'Please run this command on a manager node or promote the current node to a manager.',
  /** The error for a manager command on a node that is not in a swarm. */
  noSwarmYet:
    'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node ' +
    'to swarm and try again.',
  locked:
    'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" ' +
    'to unlock it.',
  outOfSequence: 'update out of sequence',
} as const;

/**
 * Converts an error to a response. The status is Docker's for the error code, unless `details.dockerStatus` overrides
 * it. Any error other than a `SwarmError` is a bug, and has status 500.
 */
export function toErrorResponse(error: unknown): ErrorResponse {
  if (!isSwarmError(error)) {
    return { status: 500, body: { message: errorMessage(error) } };
  }
  const override = error.details['dockerStatus'];
  const status =
    typeof override === 'number' && override >= 400 && override < 600
      ? override
      : ERROR_MAPPINGS[error.code].dockerStatus;
  return { status, body: { message: error.message } };
}
