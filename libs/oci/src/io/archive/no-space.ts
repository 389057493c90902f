import { renameSync, rmSync } from 'node:fs';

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

/** Whether a system error reports a full disk or an exceeded quota. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/** Converts a disk-full error with {@link noSpaceError}, and returns other errors unchanged. */
export function describeDiskError(error: unknown, what: string): unknown {
  return isDiskFull(error) ? noSpaceError(what, error) : error;
}

/** Renames a path that is about to be deleted. On a full disk the rename can fail, and the path is deleted in place. */
export function moveAside(path: string, aside: string): void {
  try {
    renameSync(path, aside);
  } catch (error) {
    if (!isDiskFull(error)) {
      throw error;
    }
    rmSync(path, { recursive: true, force: true });
  }
}
