import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, isHostVolume } from '@skep/model';

import type { ContainerConfig, VolumeMountConfig } from '../../api/container-config.ts';
import { TASK_ID_LABEL } from '../../api/task-label.ts';
import type { VolumeSpec } from '../../api/volume-api.ts';
import { hasOptions } from './mount-options.ts';
import type { VolumeRecord } from './volume-records.ts';

const COMPOSE_LABEL = 'com.docker.compose.project';

/** The node sets this label on the container of each task, after the labels of the spec. */
export const isTaskContainer = ({ labels }: Pick<ContainerConfig, 'labels'>): boolean =>
  labels?.[TASK_ID_LABEL] !== undefined;

/** The origin to record for a request. Docker Compose creates the volumes of a project as a user would. */
export function originOf({ options, labels }: VolumeSpec, creator: 'mount' | 'user'): VolumeRecord['origin'] {
  if (!hasOptions(options)) {
    return undefined;
  }
  return labels?.[COMPOSE_LABEL] === undefined ? creator : 'mount';
}

/**
 * Whether every task may mount a volume by its name alone. A volume that shows files of the host is shared only if an
 * administrator created it on purpose, not as part of a container, stack or Compose project.
 */
function isSharedVolume({ options, labels, origin, plugin }: VolumeRecord): boolean {
  const belongsToProject = labels[STACK_LABEL] !== undefined || labels[COMPOSE_LABEL] !== undefined;
  return (
    !isHostVolume(options, plugin?.driver) || origin === 'user' || (origin === undefined && !belongsToProject)
  );
}

/**
 * Managers check host permissions on the driver options in a spec, so a task gets such a volume only as far as its own
 * mounts with those options allow. The caller has checked that given options equal those of the volume.
 * @throws SwarmError `failed_precondition`.
 */
export function checkHostVolume(
  record: VolumeRecord,
  mount: VolumeMountConfig,
  config: Pick<ContainerConfig, 'labels' | 'mounts'>,
): void {
  if (!isTaskContainer(config) || isSharedVolume(record) || hasOptions(mount.driverOptions)) {
    return;
  }
  const isCovered = (config.mounts ?? []).some(
    (other) =>
      other.type === 'volume' &&
      other.source === record.name &&
      hasOptions(other.driverOptions) &&
      (other.readOnly !== true || mount.readOnly === true) &&
      (other.subpath ?? '') === (mount.subpath ?? ''),
  );
  if (!isCovered) {
    throw new SwarmError(
      'failed_precondition',
      `volume ${record.name} exposes host files and was created for another workload; ` +
        'repeat its driver options in this mount (needs host.paths), or use another name',
    );
  }
}
