import { containsIp, formatIp, lastOf, requireIp, requirePrefix, type Result } from '@skep/kernel';
import type { Network } from '@skep/model';
import { followsPools, isInPools } from '@skep/model/address-pools';
import type { ReadTx, WriteTx } from '@skep/store';

import { chooseExtraSubnet, type AddressAllocator, type NetworkIpam } from './ipam.ts';

/*
 * The subnets of the ingress network can change while it is in use, because its tasks never connect to each other. It gains
 * a subnet when it is full. After a change of the pools, its old subnets drain: they are removed with their last task.
 */

/** Returns a free address of any network. Adds a subnet to the ingress network if it is full. */
export function allocateAddress(tx: WriteTx, network: Network, allocator: AddressAllocator): Result<string> {
  if (!followsPools(network)) {
    return allocator.choose(tx, network);
  }
  const address = allocateInPools(tx, network, allocator);
  // If the pools are exhausted, an address of a draining subnet is better than none.
  return address.ok ? address : allocator.choose(tx, network);
}

function allocateInPools(tx: WriteTx, network: Network, allocator: AddressAllocator): Result<string> {
  const address = allocator.choose(tx, { ...network, ipam: currentSubnets(tx, network) });
  return address.ok ? address : allocator.choose(tx, { ...network, ipam: addSubnet(tx, network) });
}

/** Gives the ingress network a subnet of the current pools, and removes its drained subnets. */
export function reconcileIngressSubnets(tx: WriteTx): void {
  const network = tx.ingressNetwork();
  if (network?.ipam === undefined || !followsPools(network)) {
    return;
  }
  const current = currentSubnets(tx, network);
  if (current.length === 0) {
    addSubnet(tx, network);
    return;
  }
  const ipam = network.ipam.filter((pool) => current.includes(pool) || isInUse(tx, network.id, pool));
  if (ipam.length < network.ipam.length) {
    tx.patch('network', network.id, { ipam });
  }
}

/** Moves a VIP out of a draining subnet if another address is free. No traffic uses the VIPs of the ingress network. */
export function relocateVip<Vip extends { readonly networkId: string; readonly address: string }>(
  tx: WriteTx,
  vip: Vip,
  allocator: AddressAllocator,
): Vip {
  const network = tx.get('network', vip.networkId);
  if (network === undefined || !followsPools(network)) {
    return vip;
  }
  const ipam = currentSubnets(tx, network);
  const ip = requireIp(vip.address.split('/')[0] ?? '');
  if (ipam.some(({ subnet }) => containsIp(requirePrefix(subnet), ip))) {
    return vip;
  }
  const address = allocateInPools(tx, network, allocator);
  return address.ok ? { ...vip, address: address.value } : vip;
}

function currentSubnets(tx: ReadTx, { ipam = [] }: Network): NetworkIpam {
  return ipam.filter(({ subnet }) => isInPools(subnet, tx.cluster()?.addressPools ?? []));
}

/** Returns what it added, or undefined if the pools are exhausted. */
function addSubnet(tx: WriteTx, network: Network): NetworkIpam | undefined {
  const added = chooseExtraSubnet(tx, currentSubnets(tx, network).length);
  if (!added.ok) {
    return undefined;
  }
  tx.patch('network', network.id, { ipam: [...(network.ipam ?? []), ...added.value] });
  return added.value;
}

function isInUse(tx: ReadTx, networkId: string, pool: NetworkIpam[number]): boolean {
  const subnet = requirePrefix(pool.subnet);
  const last = lastOf(subnet);
  for (let value = subnet.first; value < last; value += 1n) {
    const address = formatIp({ family: 4, value });
    if (address !== pool.gateway && tx.ownerOfAddress(networkId, address) !== undefined) {
      return true;
    }
  }
  return false;
}
