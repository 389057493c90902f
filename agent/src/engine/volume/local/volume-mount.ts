import { lookup } from 'node:dns/promises';
import { readFileSync, realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { getSystemErrorMessage } from 'node:util';
import { limitConcurrency } from '@skep/io/concurrency';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { mountInBackground, unmount } from '../../runtime/system-calls.ts';
import { parseMountTable } from '../plugin/mount-table.ts';
import { mountErrorText, planMount, serverName, type VolumeOptions } from './mount-options.ts';

/** Mounts that block on a dead server must not use up the thread pool. */
const limitMounts = limitConcurrency(2);

/** Mounts a volume on its directory according to its options. @throws SwarmError `internal`, with Docker's message. */
export async function mountVolume(options: VolumeOptions, target: string): Promise<void> {
  const wrap = (text: string, cause: unknown): SwarmError =>
    new SwarmError('internal', `error while mounting volume '${target}': ${text}`, { cause });
  const name = serverName(options);
  let address: string | undefined;
  try {
    address = name === undefined ? undefined : (await lookup(name)).address;
  } catch (error: unknown) {
    throw wrap(
      `failed to mount local volume: error resolving passed in network volume address: ${errorMessage(error)}`,
      error,
    );
  }
  let isMounted = false;
  for (const step of planMount(options, address)) {
    try {
      await limitMounts(() => mountInBackground({ ...step, target }));
      isMounted = true;
    } catch (error: unknown) {
      if (isMounted) {
        unmount(target);
      }
      throw wrap(mountErrorText(step, target, reasonOf(error)), error);
    }
  }
}

/** Returns the errno message as mount(8) would print it. */
function reasonOf(error: unknown): string {
  const code = isSwarmError(error) ? error.details['errno'] : undefined;
  const errno = Object.entries(constants.errno).find(([key]) => key === code)?.[1];
  return errno === undefined ? errorMessage(error) : getSystemErrorMessage(-errno);
}

/**
 * Whether a directory is a mount point. A bind mount within one file system keeps the device number, so this reads
 * mountinfo.
 */
export function isMountPoint(path: string): boolean {
  return mountPoints(readFileSync('/proc/self/mountinfo', 'utf8')).has(realpathSync(path));
}

/** Parses the mount points in /proc/<pid>/mountinfo (proc(5)). */
export function mountPoints(mountinfo: string): ReadonlySet<string> {
  return new Set(parseMountTable(mountinfo).map(({ point }) => point));
}
