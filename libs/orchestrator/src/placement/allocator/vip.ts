import { fail, ok, type Result } from '@skep/kernel';
import {
  staticAddressProblem,
  isNetworkMode,
  type Network,
  type NetworkAttachment,
  type Service,
  type ServiceEndpoint,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { hasMeshPorts, needsIngress } from '../../core/tasks/task-ports.ts';
import { allocateAddress, relocateVip } from './ingress-subnets.ts';
import { isOverlay, type AddressAllocator } from './ipam.ts';
import { choosePorts } from './ports.ts';

/** A network that a service's tasks join, with their aliases on it. */
export interface Membership {
  readonly network: Network;
  readonly aliases: readonly string[];
  /** The static VIP, if the spec sets one. */
  readonly requested?: string | undefined;
}

/**
 * Returns the overlay networks that a service's tasks join, with ingress first if the service uses the routing mesh.
 * Fails with `failed_precondition` if a network is missing or has no subnet yet.
 */
export function membershipsOf(
  tx: ReadTx,
  spec: Service['spec'],
  joinsIngress: boolean = needsIngress(spec),
): Result<Membership[]> {
  const memberships: Membership[] = [];
  if (joinsIngress) {
    const ingress = tx.ingressNetwork();
    if (ingress === undefined) {
      return fail('failed_precondition', 'service needs ingress network, but no ingress network is present', {
        details: { network: 'ingress', taskReason: 'sched.networkMissing' },
      });
    }
    memberships.push({ network: ingress, aliases: [] });
  }
  for (const { target, aliases, ipv4Address } of spec.task.networks ?? []) {
    const network = tx.get('network', target);
    if (network === undefined) {
      if (isNetworkMode(target)) {
        continue;
      }
      return fail('failed_precondition', `network ${target} not found`, {
        details: { network: target, taskReason: 'sched.networkMissing' },
      });
    }
    if (isOverlay(network.spec)) {
      memberships.push({ network, aliases: aliases ?? [], requested: ipv4Address });
    }
  }
  const waiting = memberships.find(({ network }) => network.ipam === undefined);
  return waiting === undefined
    ? ok(memberships)
    : fail('failed_precondition', `network ${waiting.network.spec.name} has no subnet yet`, {
        details: { network: waiting.network.spec.name, taskReason: 'sched.subnet' },
      });
}

/** Chooses a service's endpoint: its ports and, unless the mode is `dnsrr`, a VIP on each network. */
export function chooseEndpoint(
  tx: WriteTx,
  service: Service,
  allocator: AddressAllocator,
): Result<ServiceEndpoint> {
  const ports = choosePorts(tx, service);
  if (!ports.ok) {
    return ports;
  }
  const mode = service.spec.endpoint?.mode ?? 'vip';
  const allocated = (service.endpoint?.virtualIps ?? []).map((vip) => relocateVip(tx, vip, allocator));
  const retained = retainedVips(tx, service, allocated);
  if (mode === 'dnsrr') {
    return ok({ mode, ports: ports.value, virtualIps: retained });
  }
  const memberships = membershipsOf(tx, service.spec);
  if (!memberships.ok) {
    return memberships;
  }
  const virtualIps: ServiceEndpoint['virtualIps'] = [];
  // The proxy connects to the tasks directly, so domains need no VIP.
  const withVips = memberships.value.filter(
    ({ network }) => network.spec.ingress !== true || hasMeshPorts(service.spec),
  );
  for (const { network, requested: staticIp } of withVips) {
    const previous = allocated.find(({ networkId }) => networkId === network.id);
    if (
      previous !== undefined &&
      (staticIp === undefined || retained.includes(previous) || previous.address.startsWith(`${staticIp}/`))
    ) {
      virtualIps.push(previous);
      continue;
    }
    const address =
      staticIp === undefined
        ? allocateAddress(tx, network, allocator)
        : staticAddress(tx, network, { requested: staticIp, service });
    if (!address.ok) {
      return address;
    }
    virtualIps.push({ networkId: network.id, address: address.value });
  }
  return ok({ mode, ports: ports.value, virtualIps: [...new Set([...virtualIps, ...retained])] });
}

/** Returns the allocated VIPs that the last good revision uses. */
function retainedVips(
  tx: ReadTx,
  { lastGood }: Service,
  allocated: ServiceEndpoint['virtualIps'],
): ServiceEndpoint['virtualIps'] {
  if (lastGood === undefined || lastGood.spec.endpoint?.mode === 'dnsrr') {
    return [];
  }
  const { spec } = lastGood;
  return allocated.filter(({ networkId }) =>
    networkId === tx.ingressNetwork()?.id
      ? hasMeshPorts(spec)
      : spec.task.networks?.some(({ target }) => target === networkId),
  );
}

/** Returns a service's static VIP in CIDR notation. Spec validation has already reported any problem in more detail. */
function staticAddress(
  tx: ReadTx,
  network: Network,
  { requested: staticIp, service }: { readonly requested: string; readonly service: Service },
): Result<string> {
  const pool = (network.ipam ?? []).find((config) => staticAddressProblem(staticIp, [config]) === undefined);
  const owner = tx.ownerOfAddress(network.id, staticIp);
  return pool === undefined || (owner !== undefined && owner.id !== service.id)
    ? fail('failed_precondition', `cannot allocate the address ${staticIp} on network ${network.spec.name}`, {
        details: { network: network.spec.name, networkId: network.id, taskReason: 'sched.staticAddress' },
      })
    : ok(`${staticIp}/${pool.subnet.split('/')[1] ?? ''}`);
}

/** Chooses an address on each network for one task. */
export function chooseAttachments(
  tx: WriteTx,
  memberships: readonly Membership[],
  allocator: AddressAllocator,
): Result<NetworkAttachment[]> {
  const attachments: NetworkAttachment[] = [];
  for (const { network, aliases } of memberships) {
    const address = allocateAddress(tx, network, allocator);
    if (!address.ok) {
      return address;
    }
    attachments.push({
      networkId: network.id,
      addresses: [address.value],
      ...(aliases.length > 0 ? { aliases: [...aliases] } : {}),
    });
  }
  return ok(attachments);
}
