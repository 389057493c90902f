import { posix } from 'node:path';

import { isDataDirectory, isWithinDirectory } from '@skep/model';

import type { MountPoint } from '../../api/container-api.ts';

/** The volume names and host paths of a container's mounts. */
export function sourcesOf(mounts: readonly Pick<MountPoint, 'type' | 'name' | 'source'>[]): string[] {
  return mounts.flatMap(({ type, name, source }) => {
    if (type === 'bind') {
      return [posix.resolve(source)];
    }
    return type === 'volume' && name !== undefined ? [name] : [];
  });
}

/** Whether a mount source is the volume `name`, or is at or below the directory `name`. */
export const isWithin = (source: string, name: string): boolean =>
  isDataDirectory(name) ? isWithinDirectory(source, name) : source === name;

export const describeCopy = (name: string): string =>
  `${isDataDirectory(name) ? 'directory' : 'volume'} ${name}`;
