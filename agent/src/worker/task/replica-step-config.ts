import { posix } from 'node:path';

import { replicaStepsOf, stepContainerOf, type PreStartStep, type Task } from '@skep/model';

import type { MountPoint } from '../../engine/api/container-api.ts';
import type { ContainerConfig, MountConfig } from '../../engine/api/container-config.ts';
import { tmpfsOptions } from '../../engine/api/tmpfs-options.ts';

/** Marks the container of a per-replica `pre_start` step. The node always overwrites this label, so a spec cannot set it. */
export const STEP_LABEL = 'com.docker.swarm.task';
export const STEP_LABEL_VALUE = 'pre_start';

/** Returns a task as one of its steps runs it: with the same addresses, but without published ports. */
export function stepTaskOf(task: Task, step: PreStartStep): Task {
  const { container } = task.spec;
  const own = { ...stepContainerOf(container, step), hostname: container.hostname };
  return { ...task, endpointPorts: [], spec: { ...task.spec, container: own } };
}

/** A tmpfs ends with its container. In a task with steps, it becomes an anonymous volume in memory, which they share. */
export function sharedWithSteps(mount: MountConfig, container: Task['spec']['container']): MountConfig {
  if (mount.type !== 'tmpfs' || mount.target === '/dev/shm' || replicaStepsOf(container).length === 0) {
    return mount;
  }
  const driverOptions = { type: 'tmpfs', device: 'tmpfs', o: tmpfsOptions(mount).join(',') };
  return { type: 'volume', target: mount.target, noCopy: true, driver: 'local', driverOptions };
}

/** Returns the mounts of a task's container, with the names that its anonymous volumes have received. */
export function mountsOfReplica(
  { mounts = [] }: ContainerConfig,
  points: readonly MountPoint[],
): MountConfig[] {
  const byTarget = new Map(mounts.map((mount) => [posix.resolve(mount.target), mount]));
  for (const { type, name = '', destination } of points) {
    const mount = byTarget.get(destination) ?? { type: 'volume', target: destination };
    if (type === 'volume' && mount.type === 'volume' && (mount.source ?? '') === '') {
      byTarget.set(destination, { ...mount, source: name });
    }
  }
  return [...byTarget.values()];
}
