import { defined, isDeepEqual } from '@skep/kernel';
import { STACK_LABEL, isPluginDriver, type Mount, type ServiceSpec } from '@skep/model';

import type { EngineVolume } from '../docker/objects.ts';
import type { NodePlan } from './nodes.ts';
import type { SourceService, Workload } from './workloads.ts';

type VolumeDriver = NonNullable<Mount['volume']>['driver'];

export const isLocal = ({ Driver, Options }: EngineVolume): boolean =>
  Driver === 'local' && Options?.['type'] === undefined;

/** Whether a mount declares storage outside Docker's data root. */
export const isMounted = (driver: VolumeDriver): boolean =>
  isPluginDriver(driver?.name) || driver?.options?.['type'] !== undefined;

/** Returns the name of a plugin as a host service: the managed plugin `vieux/sshfs:latest` becomes `sshfs`. */
export const pluginNameOf = (driver: string): string => driver.replace(/^.*\//, '').replace(/:.*$/, '');

/** Whether a mount gives a task in Skep the storage of a Docker volume. Options can have templates if the name has. */
export function declares({ source = '', volume: { driver } = {} }: Mount, volume: EngineVolume): boolean {
  if (isLocal(volume) || !isMounted(driver)) {
    return isLocal(volume) && !isMounted(driver);
  }
  return isPluginDriver(volume.Driver)
    ? driver?.name === pluginNameOf(volume.Driver)
    : source.includes('{{') || isDeepEqual(driver?.options, volume.Options);
}

/** Docker ignores the driver of a mount if the volume exists, so `found` takes precedence. */
function driverOf(declared: VolumeDriver, found: readonly EngineVolume[]): VolumeDriver {
  // A node has no options for a plugin volume that another node has created.
  const volume = found.find(({ Options }) => Object.keys(Options ?? {}).length > 0) ?? found[0];
  if (volume === undefined) {
    return declared?.name === undefined ? declared : { ...declared, name: pluginNameOf(declared.name) };
  }
  return isLocal(volume)
    ? undefined
    : { name: pluginNameOf(volume.Driver), options: volume.Options ?? declared?.options ?? {} };
}

/** Declares each volume in its mount, as Docker has it, so that Skep can create it. */
export function withDeclaredVolumes(
  spec: ServiceSpec,
  { instances }: Pick<SourceService, 'instances'>,
  { workload, moves }: { readonly workload: Workload; readonly moves: NodePlan['moves'] },
): ServiceSpec {
  const nodeIds = instances.length > 0 ? instances.map(({ nodeId }) => nodeId) : [...moves.keys()];
  const volumes = nodeIds.flatMap((id) => moves.get(id)?.from.engine?.volumes ?? []);
  const mounts = spec.task.container.mounts?.map((mount): Mount => {
    if (mount.type !== 'volume' || mount.source === undefined) {
      return mount;
    }
    const driver = driverOf(
      mount.volume?.driver,
      volumes.filter(({ Name }) => Name === mount.source),
    );
    const labels =
      workload.kind === 'service'
        ? mount.volume?.labels
        : { ...mount.volume?.labels, [STACK_LABEL]: workload.name };
    return { ...mount, volume: defined({ ...mount.volume, driver, labels }) };
  });
  return { ...spec, task: { ...spec.task, container: defined({ ...spec.task.container, mounts }) } };
}
