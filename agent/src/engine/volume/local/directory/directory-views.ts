import { dirname } from 'node:path';

import { defined } from '@skep/kernel';
import type { ObservedVolume } from '@skep/model';

import type { ContainerSummary } from '../../../api/container-api.ts';
import type { VolumeDetails } from '../../../api/volume-api.ts';
import { isWithin, sourcesOf } from '../../copies/copy-names.ts';
import type { CopyState } from '../../copies/copy-state.ts';
import { directoryCopyId } from '../../disk/path-facts.ts';
import { readDirectoryState } from '../copy-disks.ts';
import type { LocalVolumes } from '../local-volumes.ts';
import { protectedPathProblem } from './protected-paths.ts';

type Volumes = Pick<LocalVolumes, 'copies' | 'directories' | 'root'>;

export function observedDirectory(
  { identity, hadData, missing, lineage }: Partial<CopyState>,
  nodeId: string,
): ObservedVolume {
  const isNetwork = identity?.isNetwork === true && missing === undefined;
  // Like a device, a single file binds its tasks, but is neither moved nor backed up.
  const local = identity?.isDirectory === false ? 'device' : 'local';
  return defined<ObservedVolume>({
    storage: isNetwork ? 'network' : local,
    copyId: identity === undefined ? `absent-${nodeId}` : directoryCopyId(identity, nodeId),
    hasData: hadData === true && missing === undefined,
    lineage: isNetwork ? undefined : lineage,
    missing,
  });
}

/** Returns null if the path does not exist. @throws SwarmError `unavailable` if that cannot be determined. */
export async function findDirectory(
  { copies, directories: { paths } }: Volumes,
  path: string,
  nodeId: string,
): Promise<ObservedVolume | null> {
  const facts = await paths.inspect(path);
  const tracked = (await copies.update(path))?.state;
  if (facts === null) {
    return null;
  }
  const known = tracked ?? (await readDirectoryState(paths, path, facts));
  const current = { ...known, identity: facts.identity, hadData: facts.hasData };
  return observedDirectory(tracked?.missing === undefined ? current : tracked, nodeId);
}

/** Lists the tracked directories that a snapshot may include. Any other would fail it for all volumes of its task. */
export function listDirectories(
  { copies, directories, root }: Volumes,
  containers: readonly ContainerSummary[],
): VolumeDetails[] {
  return directories.records().flatMap(({ name, createdAtMs }) => {
    const state = copies.get(name);
    const isProtected = protectedPathProblem(name, dirname(root), 'read') !== undefined;
    if (state?.identity?.isNetwork !== false || !state.identity.isDirectory || isProtected) {
      return [];
    }
    const users = containers.filter(({ mounts }) =>
      sourcesOf(mounts).some((source) => isWithin(source, name)),
    );
    const plain = { driver: 'local', labels: {}, options: {}, isAnonymous: false };
    return {
      ...plain,
      name,
      mountpoint: name,
      createdAtMs,
      dataId: state.lineage.dataId,
      usedBy: users.map(({ id }) => id),
    };
  });
}
