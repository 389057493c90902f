import { containsIp, formatPrefix, hostOf, parseIp, parsePrefix, type IpPrefix } from '@skep/kernel';
import { HOST_NETWORKS_LABEL, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { hostAddressesOf } from './ports.ts';

/** Addresses that hosts use among themselves: on a network of containers they could not be reached any more. */
export interface HostRange {
  readonly subnet: IpPrefix;
  /** Whose it is, for people. */
  readonly owner: string;
}

/** What is known of the hosts' own networks: their addresses, and the networks that they tell of. */
export function hostRanges(tx: ReadTx): HostRange[] {
  return tx.list('node').flatMap((node) => {
    const owner = `host ${node.description?.hostname ?? node.id}`;
    const addresses = [hostOf(node.status.addr), node.dataPathAddr ?? ''].map((address) => `${address}/32`);
    const told = (node.description?.engine.labels?.[HOST_NETWORKS_LABEL] ?? '').split(',');
    return rangesOf([...addresses, ...told], owner);
  });
}

/** Addresses that ports of a service are to be opened on and that are in no network which a host is known to be on. */
export function strangeHostAddresses(tx: ReadTx, spec: ServiceSpec): string[] {
  const wanted = hostAddressesOf(spec);
  const ranges = wanted.length === 0 ? [] : hostRanges(tx);
  return wanted.filter((text) => {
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
  return subnet.prefixLength === 32
    ? `the address ${formatPrefix(subnet).slice(0, -'/32'.length)} of ${owner}`
    : `the network ${formatPrefix(subnet)} of ${owner}`;
}
