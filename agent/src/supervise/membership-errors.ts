import { SWARM_SENTENCES } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';

function dockerError(message: string, dockerStatus: number): SwarmError {
  return new SwarmError('failed_precondition', message, { details: { dockerStatus } });
}

/** Errors of membership changes, with Docker's messages and status codes. */
export const MEMBERSHIP_ERRORS = {
  outside: () => dockerError('This node is not part of a swarm', 503),
  inside: () =>
    dockerError(
      'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
      503,
    ),
  notLocked: () => dockerError('swarm is not locked', 409),
  locked: () => dockerError(SWARM_SENTENCES.locked, 503),
};
