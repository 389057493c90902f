import { SWARM_MESSAGES } from '@skep/docker-api';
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
  locked: () => dockerError(SWARM_MESSAGES.locked, 503),
  initTimeout: (lastLogLine: string) =>
    new SwarmError(
      'deadline_exceeded',
      `timed out waiting for this node to connect to its manager: ${lastLogLine}`,
    ),
  joinTimeout: () =>
    new SwarmError(
      'deadline_exceeded',
      'Timeout was reached before node joined. The attempt to join the swarm will continue in the background. ' +
        'Use the "docker info" command to see the current swarm status of your node.',
    ),
  managerLeaving: (managers: number) => dockerError(leaveWarning(managers), 503),
};

/** Returns Swarm's error message for a manager that tries to leave without `--force`. */
export function leaveWarning(managers: number): string {
  const sentences = ['You are attempting to leave the swarm on a node that is participating as a manager.'];
  if (managers <= 1) {
    sentences.push(
      'Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message.',
    );
    return sentences.join(' ');
  }
  if (managers - 1 < Math.floor(managers / 2) + 1) {
    sentences.push(
      `Removing this node leaves ${String(managers - 1)} managers out of ${String(managers)}. Without a Raft quorum your swarm will be inaccessible.`,
    );
  }
  sentences.push(
    'The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message.',
  );
  return sentences.join(' ');
}
