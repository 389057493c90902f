import {
  SwarmError,
  containsIp,
  memoizeByObject,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  requirePrefix,
  type IpPrefix,
} from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import {
  LOCAL_SUBNETS_LABEL,
  describeRange,
  rangesOf,
  rangesOfNode,
  type HostRange,
} from '@skep/model/host-ranges';
import type { ReadTx } from '@skep/store';

import { hostAddressesOf } from './ports.ts';

const cachedRangesOf = memoizeByObject(rangesOfNode);

/** Returns the addresses of all nodes and the host networks that they report. */
export function hostRanges(tx: ReadTx): HostRange[] {
  return tx.list('node').flatMap(cachedRangesOf);
}

export function localSubnets(tx: ReadTx): IpPrefix[] {
  return tx
    .list('node')
    .flatMap(({ description }) => description?.engine.labels?.[LOCAL_SUBNETS_LABEL]?.split(',') ?? [])
    .flatMap((text) => parsePrefix(text) ?? []);
}

/** Returns the host addresses of a service's published ports that are in no known host network. */
export function unknownHostAddresses(tx: ReadTx, spec: ServiceSpec): string[] {
  const requested = hostAddressesOf(spec);
  const ranges = requested.length === 0 ? [] : hostRanges(tx);
  return requested.filter((text) => {
    const address = parseIp(text);
    return address !== undefined && !ranges.some(({ subnet }) => containsIp(subnet, address));
  });
}

/**
 * Checks the address of a joining host. Every node leaves a network that contains the address of a peer.
 * @throws SwarmError `failed_precondition` if it is inside an overlay subnet.
 */
export function assertOutsideOverlays(tx: ReadTx, address: string): void {
  const ranges = rangesOf([address], 'this host');
  for (const { spec, ipam = [] } of tx.list('network')) {
    for (const { subnet } of ipam) {
      const range = ranges.find((one) => overlapsPrefix(one.subnet, requirePrefix(subnet)));
      if (range !== undefined) {
        throw new SwarmError(
          'failed_precondition',
          `${describeRange(range)} is inside the subnet ${subnet} of the overlay network ${spec.name}; ` +
            'join from another address, or run "swarm update --default-addr-pool" on a manager and move that network',
        );
      }
    }
  }
}
