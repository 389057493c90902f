import {
  DISPOSABLE_LABEL,
  isLabelSet,
  isNodeLocal,
  volumeClaimsOf,
  type Task,
  type VolumeClaim,
} from '@skep/model';
import { slotVolumePrefix, type FoundData } from '@skep/model/found-data';
import { replicationSettingsOf, wantsVolumeSet } from '@skep/model/replication';

import type { NodeVolumes } from '../../volume/node-volumes.ts';
import type { SetClaims } from '../../volume/replication/node-sets.ts';
import type { TaskNode } from './task-files.ts';

type Node = Pick<TaskNode, 'id' | 'hostname'>;

type Copies = Pick<NodeVolumes, 'fence' | 'track' | 'trackLocalPaths'> & {
  readonly slots: Pick<NodeVolumes['slots'], 'targetsOf' | 'keep' | 'busyVolume'>;
};

export interface FencePorts {
  /** Absent in a simulation. */
  readonly copies?: Copies | undefined;
  readonly node: () => Node;
}

export function claimsOfTask(
  { serviceId, serviceName, labels, spec, slot }: Task,
  node: Node,
  foundData?: FoundData,
): readonly VolumeClaim[] {
  return volumeClaimsOf({
    serviceId,
    serviceName,
    serviceLabels: labels,
    mounts: spec.container.mounts,
    foundData,
    slot,
    node,
  });
}

/** Returns the prefix of the anonymous volumes that a task shares with its slot. Those of a job or one-off task end with it. */
export function slotPrefixOf({ serviceName, slot, oneOff, jobIteration, labels }: Task): string | undefined {
  return oneOff !== undefined || jobIteration !== undefined || isLabelSet(labels, DISPOSABLE_LABEL)
    ? undefined
    : slotVolumePrefix(serviceName, slot);
}

function localClaims(ports: FencePorts, task: Task): string[] {
  const prefix = slotPrefixOf(task);
  const volumes = (prefix === undefined ? undefined : ports.copies?.slots.targetsOf(prefix)) ?? [];
  return claimsOfTask(task, ports.node(), { volumes, paths: [] })
    .filter(isNodeLocal)
    .map(({ name }) => name);
}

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
