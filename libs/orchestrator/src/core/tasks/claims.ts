import { memoizeByObject } from '@skep/kernel';
import {
  needsExclusiveWriter,
  volumeClaimsOf,
  type Node,
  type Service,
  type Task,
  type VolumeClaim,
} from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';

/** The part of a task that determines its volumes. */
export type SlotSpec = Pick<Task, 'spec' | 'slot'>;

/** The node fields that templates in a volume name can use. */
export interface NodeIdentity {
  readonly id: string;
  readonly hostname: string;
}

export const identityOf = (node: Node): NodeIdentity => ({
  id: node.id,
  hostname: node.description?.hostname ?? '',
});

export const isGlobal = ({ spec }: Service): boolean => spec.mode.type.startsWith('global');

/** Returns a task's volume claims, from the task's mounts and the service's current labels. */
export function claimsOf(service: Service, task: SlotSpec, node?: NodeIdentity): readonly VolumeClaim[] {
  return volumeClaimsOf({
    serviceId: service.id,
    serviceName: service.spec.name,
    serviceLabels: service.spec.labels,
    mounts: task.spec.container.mounts,
    foundData: service.foundData,
    slot: task.slot,
    node,
  });
}

/** The volumes of the first slot of a service. Only names with templates differ in other slots. */
export const serviceClaims: (service: Service) => readonly VolumeClaim[] = memoizeByObject((service) =>
  claimsOf(service, { spec: service.spec.task, slot: isGlobal(service) ? 0 : 1 }),
);

/** How many tasks of a service run at the same time; for a global service, on one node. */
export function concurrentTasks({ spec }: Service): number {
  const { mode } = spec;
  if (mode.type === 'replicated') {
    return mode.replicas;
  }
  return mode.type === 'replicated-job' ? Math.min(mode.maxConcurrent, completionsOf(spec)) : 1;
}

/** Returns the volumes that an old and a new task must not write at the same time. */
export function exclusiveClaims(service: Service): readonly VolumeClaim[] {
  return serviceClaims(service).filter(
    ({ isWritable, storage }) => isWritable && needsExclusiveWriter(storage, service.spec),
  );
}
