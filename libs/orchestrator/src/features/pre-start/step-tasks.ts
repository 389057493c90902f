import { defined } from '@skep/kernel';
import { stepContainerOf, type PreStartStep, type Service, type Task, type TaskSpec } from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { NewObject, ReadTx, WriteTx } from '@skep/store';

import { isGlobal } from '../../core/tasks/claims.ts';
import { isActive } from '../../core/tasks/slot.ts';
import type { AddressAllocator } from '../../placement/allocator/ipam.ts';
import type { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { oneOffNetworks } from '../one-off/one-off-networks.ts';
import { ONE_OFF_LABEL } from '../one-off/one-off-spec.ts';
import { placeOneOff } from '../one-off/place-one-off.ts';

const GROUP_PREFIX = 'pre-start:';

/**
 * Returns the `serviceId` of a service's step tasks. It has the name, so that a service that is removed and created
 * again waits for its predecessor's step.
 */
export const stepGroupOf = (serviceName: string): string => `${GROUP_PREFIX}${serviceName}`;

/** The inverse of {@link stepGroupOf}. Undefined for any other ID. */
export const serviceNameOfGroup = (id: string): string | undefined =>
  id.startsWith(GROUP_PREFIX) ? id.slice(GROUP_PREFIX.length) : undefined;

export function preStartTasksOf(tx: ReadTx, serviceId: string): Task[] {
  const name = tx.get('service', serviceId)?.spec.name ?? '';
  return tx.tasksByService(stepGroupOf(name)).filter(({ oneOff }) => oneOff?.serviceId === serviceId);
}

export interface StepContext {
  readonly newId: () => string;
  readonly allocator: AddressAllocator;
  readonly volumes: VolumeIndex;
}

/** A step reserves nothing, because the old tasks still hold their resources. */
function specOf({ spec }: Service, step: PreStartStep): TaskSpec {
  const { resources, networks, placement, logDriver } = spec.task;
  const container = stepContainerOf(spec.task.container, step);
  return defined<TaskSpec>({
    container: { ...container, labels: { ...container.labels, [ONE_OFF_LABEL]: spec.name } },
    resources: resources && defined({ limits: resources.limits }),
    networks: networks?.map(({ target, driverOpts }) => defined({ target, driverOpts })),
    placement,
    logDriver,
  });
}

function firstSlotOf(tx: ReadTx, service: Service): number {
  const slots = tx
    .tasksByService(service.id)
    .filter(isActive)
    .map(({ slot }) => slot);
  return isGlobal(service) ? 0 : slots.reduce((min, slot) => Math.min(min, slot), slots[0] ?? 1);
}

/**
 * Returns the task of a step, with addresses and a node that has the volumes of the service's first slot.
 * @throws SwarmError if no node or address is available.
 */
export function newStepTask(
  tx: WriteTx,
  service: Service,
  { step, number }: { readonly step: PreStartStep; readonly number: number },
  { newId, allocator, volumes }: StepContext,
): NewObject<Task> {
  const task = { id: newId(), spec: specOf(service, step), slot: firstSlotOf(tx, service) };
  const { nodeId } = placeOneOff(tx, { service, task, nodeId: undefined }, volumes);
  return defined<NewObject<Task>>({
    ...task,
    nodeId,
    serviceId: stepGroupOf(service.spec.name),
    serviceName: service.spec.name,
    oneOff: {
      serviceId: service.id,
      actor: { name: 'system', from: 'leader', via: 'system' },
      preStartStep: number,
    },
    specVersion: service.specVersion,
    labels: service.spec.labels,
    isLeased: hasAutomaticFailover(service.spec) || undefined,
    status: { state: 'assigned', atMs: tx.nowMs, message: 'scheduler assigned task to node' },
    desiredState: 'running',
    networks: oneOffNetworks(tx, service, allocator),
  });
}
