import { formatTimeMs, type DockerVolume } from '@skep/docker-api';
import { defined } from '@skep/kernel';

import type { VolumeDetails } from '../../engine/api/volume-api.ts';

/** Docker marks anonymous volumes with this label. */
const ANONYMOUS_LABEL = 'com.docker.volume.anonymous';

/** Returns the labels that Docker clients see and filter by. */
export function volumeLabels({ isAnonymous, labels }: VolumeDetails): Readonly<Record<string, string>> {
  return isAnonymous ? { [ANONYMOUS_LABEL]: '', ...labels } : labels;
}

/** `sizeBytes` is set only for `docker system df`. As in Docker, the size of a plugin volume is -1. */
export function volumeToDocker(volume: VolumeDetails, sizeBytes?: number): DockerVolume {
  const labels = volumeLabels(volume);
  return defined({
    CreatedAt: formatTimeMs(volume.createdAtMs),
    Driver: volume.driver,
    Labels: Object.keys(labels).length === 0 ? null : labels,
    Mountpoint: volume.mountpoint,
    Name: volume.name,
    Options: Object.keys(volume.options).length === 0 ? null : volume.options,
    Scope: volume.scope ?? 'local',
    UsageData:
      sizeBytes === undefined
        ? undefined
        : { Size: volume.driver === 'local' ? sizeBytes : -1, RefCount: volume.usedBy.length },
  });
}
