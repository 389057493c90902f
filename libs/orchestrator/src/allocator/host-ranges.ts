import {
  containsIp,
  formatIp,
  formatPrefix,
  hostOf,
  lastOf,
  parseIp,
  parsePrefix,
  type IpPrefix,
} from '@skep/kernel';
import { HOST_NETWORKS_LABEL, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { hostAddressesOf } from './ports.ts';

/** An address range that hosts use. A container network that overlapped it would make those hosts unreachable. */
export interface HostRange {
  readonly subnet: IpPrefix;
  /** The owner's name, for error messages. */
  readonly owner: string;
}

/** Returns the addresses of all nodes and the host networks that they report. */
export function hostRanges(tx: ReadTx): HostRange[] {
  return tx.list('node').flatMap((node) => {
    const owner = `host ${node.description?.hostname ?? node.id}`;
    const addresses = [hostOf(node.status.addr), node.dataPathAddr ?? ''].map(
      (address) => `${address}/${address.includes(':') ? '128' : '32'}`,
    );
    const reported = (node.description?.engine.labels?.[HOST_NETWORKS_LABEL] ?? '').split(',');
    return rangesOf([...addresses, ...reported], owner);
  });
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

export function rangesOf(texts: readonly string[], owner: string): HostRange[] {
  return texts.flatMap((text) => {
    const subnet = parsePrefix(text);
    return subnet === undefined || subnet.prefixLength === 0 ? [] : [{ subnet, owner }];
  });
}

export function describeRange({ subnet, owner }: HostRange): string {
  return lastOf(subnet) === subnet.first
    ? `the address ${formatIp({ family: subnet.family, value: subnet.first })} of ${owner}`
    : `the network ${formatPrefix(subnet)} of ${owner}`;
}
