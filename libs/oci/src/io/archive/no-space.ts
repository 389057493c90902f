import { isDiskFull } from '@skep/io/fs';
import { SwarmError, isSwarmError } from '@skep/kernel';

/** Returns the error for a full disk. It sets an explicit reason, because a registry rate limit has the same code. */
export function noSpaceError(what: string, cause: unknown): SwarmError {
  const message = `no space left on the disk for ${what}: remove images or add disk space`;
  return new SwarmError('resource_exhausted', message, {
    cause,
    temporary: false,
    details: { noSpace: true, reason: 'start.runtime', params: { why: message } },
  });
}

/** Whether an error came from {@link noSpaceError}, also across a worker thread boundary. */
export function isNoSpace(error: unknown): boolean {
  return isSwarmError(error, 'resource_exhausted') && error.details['noSpace'] === true;
}

/** Converts a disk-full error with {@link noSpaceError}, and returns other errors unchanged. */
export function describeDiskError(error: unknown, what: string): unknown {
  return isDiskFull(error) ? noSpaceError(what, error) : error;
}
