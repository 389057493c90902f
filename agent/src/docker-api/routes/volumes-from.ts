import { posix } from 'node:path';

import { SwarmError, defined, isSwarmError } from '@skep/kernel';

import type { MountPoint } from '../../engine/api/container-api.ts';
import type { ContainerConfig, MountConfig } from '../../engine/api/container-config.ts';
import type { EngineApi } from '../../engine/api/engine-api.ts';

/** Adds the mounts of other containers (`--volumes-from name[:ro]`); the container's own mounts win. */
export async function addVolumesFrom(
  engine: EngineApi,
  config: ContainerConfig,
  volumesFrom: readonly string[],
): Promise<ContainerConfig> {
  if (volumesFrom.length === 0) {
    return config;
  }
  const mounts = new Map<string, MountConfig>();
  for (const text of volumesFrom) {
    const [ref = '', mode = 'rw'] = text.split(':');
    if (mode !== 'rw' && mode !== 'ro') {
      throw new SwarmError('invalid_argument', `invalid mode: ${mode}`);
    }
    const source = await engine.containers.inspect(ref).catch((error: unknown) => {
      // Clients treat a 404 as a missing image and pull it.
      throw isSwarmError(error, 'not_found')
        ? new SwarmError('invalid_argument', error.message, { cause: error })
        : error;
    });
    for (const mount of source.mounts) {
      const original = source.config.mounts?.find(
        ({ target }) => posix.resolve(target) === mount.destination,
      );
      mounts.set(mount.destination, mountLike(mount, original, mode === 'ro'));
    }
  }
  for (const mount of config.mounts ?? []) {
    mounts.set(posix.resolve(mount.target), mount);
  }
  return { ...config, mounts: [...mounts.values()] };
}

/** Keeps the options of the original, such as its subpath. A `VOLUME` of an image has no original. */
function mountLike(mount: MountPoint, original: MountConfig | undefined, isReadOnly: boolean): MountConfig {
  const base = { target: mount.destination, ...(isReadOnly || mount.isReadOnly ? { readOnly: true } : {}) };
  switch (original?.type) {
    case undefined:
    case 'volume':
      return defined({
        type: 'volume',
        ...base,
        source: mount.name ?? mount.source,
        subpath: original?.subpath,
        noCopy: original?.noCopy,
      });
    case 'image':
      return { ...original, source: mount.source };
    case 'bind':
    case 'tmpfs':
      return { ...original, ...base };
  }
}
