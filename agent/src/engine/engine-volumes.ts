import type { EngineContext } from './context/engine-context.ts';
import type { ContainerStore } from './state/container-store.ts';
import { LocalVolumes } from './volume/local/local-volumes.ts';

export function openVolumes(
  {
    dataRoot,
    pluginDirectories = [],
  }: { readonly dataRoot: string; readonly pluginDirectories?: readonly string[] },
  {
    db,
    events,
    transferPool,
    containers,
    log,
  }: Pick<EngineContext, 'db' | 'events' | 'transferPool' | 'containers' | 'log'>,
): Promise<LocalVolumes> {
  return LocalVolumes.open({
    root: `${dataRoot}/volumes`,
    db,
    events,
    pool: transferPool,
    usersOf: (name) => volumeUsers(containers, name),
    plugins: { directories: pluginDirectories, log },
  });
}

function volumeUsers(containers: ContainerStore, name: string): readonly string[] {
  return containers
    .list()
    .filter(({ record }) => record.mounts.some((mount) => mount.type === 'volume' && mount.name === name))
    .map(({ record }) => record.id);
}
