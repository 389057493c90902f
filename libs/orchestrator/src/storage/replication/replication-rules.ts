import { isNodeLocal, volumeClaimsOf, type ServiceSpec, type VolumeClaim } from '@skep/model';
import {
  STANDBYS_LABEL,
  VOLUME_SIZE_LABEL,
  replicationSettingsOf,
  wantsVolumeSet,
} from '@skep/model/replication';

import { invalidField } from '../../core/commands/env.ts';
import { volumeTitle } from '../copies/warnings-context.ts';

/** @throws SwarmError if the labels for standbys and for the size limit cannot have their effect. */
export function assertReplication(spec: ServiceSpec): void {
  if (!wantsVolumeSet(spec.labels)) {
    return;
  }
  const label = replicationSettingsOf(spec.labels).standbys > 0 ? STANDBYS_LABEL : VOLUME_SIZE_LABEL;
  const problem = problemOf(spec);
  if (problem !== undefined) {
    throw invalidField(`labels.${label}`, `label ${label}: ${problem}`);
  }
}

function problemOf(spec: ServiceSpec): string | undefined {
  const { mode } = spec;
  if (mode.type === 'global' || mode.type === 'global-job') {
    return 'a global service keeps separate data on each node; use the replicated mode, or remove the label';
  }
  const claims = localClaims(spec, 1);
  if (claims.length === 0) {
    return 'the service has no named local volume or data directory; mount one, or remove the label';
  }
  const foreign = claims.find(({ storage, isPerNode }) => storage !== 'local' || isPerNode);
  if (foreign !== undefined) {
    const cause = foreign.isPerNode ? 'has another name on each node' : 'has driver options or a plugin';
    return `${volumeTitle(foreign)} ${cause}, so it cannot follow its task; use a plain volume, or remove the label`;
  }
  const tasks = mode.type === 'replicated' ? mode.replicas : mode.maxConcurrent;
  const shared = localClaims(spec, 2).find(({ name }) => claims.some((claim) => claim.name === name));
  return tasks > 1 && shared !== undefined
    ? `each replica has its own copy of ${volumeTitle(shared)}; run one replica, or add {{.Task.Slot}} to the name`
    : undefined;
}

const localClaims = ({ name, labels, task }: ServiceSpec, slot: number): VolumeClaim[] =>
  volumeClaimsOf({
    serviceId: name,
    serviceName: name,
    serviceLabels: labels,
    mounts: task.container.mounts,
    slot,
  }).filter(isNodeLocal);
