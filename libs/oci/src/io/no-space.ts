import { renameSync, rmSync } from 'node:fs';

import { SwarmError, isSwarmError } from '@skep/kernel';

/** The error of a disk without room for `what`. It names its own reason: a registry that limits pulls has the same code. */
export function noSpace(what: string, cause: unknown): SwarmError {
  const message = `no space left on the disk for ${what}: remove images or add disk space`;
  return new SwarmError('resource_exhausted', message, {
    cause,
    temporary: false,
    details: { noSpace: true, reason: 'start.runtime', params: { why: message } },
  });
}

/** Whether an error is that of {@link noSpace}, also when it came from a worker thread. */
export function isNoSpace(error: unknown): boolean {
  return isSwarmError(error, 'resource_exhausted') && error.details['noSpace'] === true;
}

/** Whether a system error says that a disk, or somebody's share of it, is full. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/** The error of a write, or in words of ours that the disk is full. */
export function describeDiskError(error: unknown, what: string): unknown {
  return isDiskFull(error) ? noSpace(what, error) : error;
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
