import { isNodeLocal, volumeClaimsOf, type Task, type VolumeClaim } from '@skep/model';
import { replicationSettingsOf, wantsVolumeSet } from '@skep/model/replication';

import type { NodeVolumes } from '../../volume/node-volumes.ts';
import type { SetClaims } from '../../volume/replication/node-sets.ts';
import type { TaskNode } from './task-files.ts';

type Node = Pick<TaskNode, 'id' | 'hostname'>;

export interface FencePorts {
  /** Absent in a simulation. */
  readonly copies?: Pick<NodeVolumes, 'fence' | 'track'> | undefined;
  readonly node: () => Node;
}

export function claimsOfTask(
  { serviceId, serviceName, labels, spec, slot }: Task,
  node: Node,
): readonly VolumeClaim[] {
  return volumeClaimsOf({
    serviceId,
    serviceName,
    serviceLabels: labels,
    mounts: spec.container.mounts,
    slot,
    node,
  });
}

const localClaims = (ports: FencePorts, task: Task): string[] =>
  claimsOfTask(task, ports.node())
    .filter(isNodeLocal)
    .map(({ name }) => name);

function setClaims(ports: FencePorts, task: Task): SetClaims | undefined {
  if (!wantsVolumeSet(task.labels)) {
    return undefined;
  }
  const claims = claimsOfTask(task, ports.node()).filter(({ storage }) => storage === 'local');
  return { names: claims.map(({ name }) => name), sizeBytes: replicationSettingsOf(task.labels).sizeBytes };
}

/** Runs a step that touches the mounts of a task. @throws SwarmError with the detail `isFenced` if a copy is stale or missing. */
export function fenced<T>(ports: FencePorts, task: Task, step: () => Promise<T>): Promise<T> {
  return ports.copies?.fence(task.id, localClaims(ports, task), step, setClaims(ports, task)) ?? step();
}

/** Makes the node track the data directories of a task. Never rejects. */
export function trackDirectories(ports: FencePorts, task: Task): Promise<void> | undefined {
  return ports.copies?.track(localClaims(ports, task));
}
