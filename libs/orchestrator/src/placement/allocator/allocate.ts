import { isDeepEqual, type SwarmError } from '@skep/kernel';
import { serviceOfTask, type Network, type Service, type Task } from '@skep/model';
import { ALLOCATION_REASONS } from '@skep/model/allocation-reasons';
import type { WriteTx } from '@skep/store';

import { needsIngress } from '../../core/tasks/task-ports.ts';
import { chooseSubnets, isOverlay, type AddressAllocator } from './ipam.ts';
import { chooseAttachments, chooseEndpoint, membershipsOf } from './vip.ts';
import { chooseVni } from './vni.ts';

/** Allocates a VNI and subnets for a network that has none. Returns the error if that fails. */
export function allocateNetwork(tx: WriteTx, network: Network): SwarmError | undefined {
  if (network.pendingDelete === true || network.ipam !== undefined || !isOverlay(network.spec)) {
    return undefined;
  }
  const vni = chooseVni(tx, network.spec.driverOpts);
  if (!vni.ok) {
    return vni.error;
  }
  const ipam = chooseSubnets(tx, network);
  if (!ipam.ok) {
    return ipam.error;
  }
  tx.patch('network', network.id, { vni: vni.value, ipam: ipam.value });
  return undefined;
}

/** Allocates or updates a service's ports and VIPs, and returns the service. A failure keeps the old allocation. */
export function allocateService(
  tx: WriteTx,
  service: Service,
  allocator: AddressAllocator,
): { readonly service: Service; readonly error?: SwarmError } {
  if (service.pendingDelete === true) {
    return { service };
  }
  const endpoint = chooseEndpoint(tx, service, allocator);
  if (!endpoint.ok) {
    return { service, error: endpoint.error };
  }
  if (isDeepEqual(endpoint.value, service.endpoint)) {
    return { service };
  }
  const when = { specVersion: service.specVersion };
  return { service: tx.patch('service', service.id, { endpoint: endpoint.value }, { when }) };
}

/**
 * Allocates a new task's addresses and moves it from NEW to PENDING. On failure, the task stays NEW and its status
 * records the error. Returns whether the task can be scheduled.
 */
export function allocateTask(
  tx: WriteTx,
  service: Service,
  task: Task,
  allocator: AddressAllocator,
): boolean {
  const { spec } = serviceOfTask(service, task);
  const hasOutgoingRoutes = (service.handover?.outgoing.length ?? 0) > 0;
  const memberships = membershipsOf(tx, spec, needsIngress(spec) || hasOutgoingRoutes);
  const attachments = memberships.ok ? chooseAttachments(tx, memberships.value, allocator) : memberships;
  if (!attachments.ok) {
    recordAllocationError(tx, task, attachments.error);
    return false;
  }
  if (attachments.value.length > 0) {
    tx.patch('task', task.id, { networks: attachments.value });
  }
  const { reason } = task.status;
  tx.setTaskStatus(task.id, {
    state: 'pending',
    atMs: tx.nowMs,
    message: 'pending task scheduling',
    ...(reason === undefined || ALLOCATION_REASONS.has(reason.code) ? {} : { reason }),
  });
  return true;
}

/** Keeps a task NEW, with the reason of an allocator's error. */
export function recordAllocationError(tx: WriteTx, task: Task, error: SwarmError): void {
  if (task.status.err === error.message) {
    return;
  }
  const { network, taskReason } = error.details;
  tx.setTaskStatus(task.id, {
    state: 'new',
    atMs: tx.nowMs,
    message: `waiting for ${taskReason === 'sched.portRange' ? 'port' : 'IP address'} allocation`,
    err: error.message,
    reason: {
      code: typeof taskReason === 'string' ? taskReason : 'sched.network',
      params: { net: typeof network === 'string' ? network : '' },
    },
  });
}
