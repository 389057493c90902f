import { hostOf } from '@skep/kernel';
import type { Cluster, Network, Node } from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { dataPathAddressOf, interfaceAddressesOf, isPublicAddress } from '@skep/model/node-addresses';
import { NODE_PORTS_LABEL, parseNodePorts } from '@skep/model/reserved-ports';
import type { Reason } from '@skep/reasons';

export interface PortSettings {
  readonly cluster: Pick<Cluster, 'dataPathPort' | 'strictNodeAddresses'>;
  readonly hasEncryptedNetwork: boolean;
  readonly hasPlainNetwork: boolean;
  readonly dockerPort?: number | undefined;
}

export function plainNetworkNames(networks: readonly Pick<Network, 'spec'>[]): string[] {
  return networks.flatMap(({ spec }) => (isEncryptedNetwork(spec.driverOpts) ? [] : spec.name)).sort();
}

/** Whether a node advertises an address that no interface of its host has. */
export function isBehindNat(node: Node): boolean {
  const address = hostOf(node.status.addr);
  return /^(?!127\.)[\d.]+$/.test(address) && interfaceAddressesOf(node)?.includes(address) === false;
}

export function publicAddressesOf(node: Node): string[] {
  const all = [hostOf(node.status.addr), dataPathAddressOf(node), ...(interfaceAddressesOf(node) ?? [])];
  return [...new Set(all)].filter(isPublicAddress);
}

/** Whether the internet reaches a listener of a node that has a public address. No `address` means all of them. */
export function isExposed(node: Node, address: string | undefined): boolean {
  return (
    address === undefined ||
    isPublicAddress(address) ||
    (isBehindNat(node) && interfaceAddressesOf(node)?.includes(address) === true)
  );
}

/** Describes each of Skep's ports that faces the internet, on a node that has a public address. */
export function openPorts(node: Node, settings: PortSettings): Reason[] {
  const { cluster, dockerPort } = settings;
  const isManager = node.manager !== undefined;
  const isFiltered = cluster.strictNodeAddresses && interfaceAddressesOf(node) !== undefined;
  const isInUse: Readonly<Record<string, boolean>> = {
    manager: isManager,
    api: isManager,
    docker: isManager && dockerPort !== undefined,
    image: true,
    wireguard: settings.hasEncryptedNetwork,
    vxlan:
      settings.hasPlainNetwork &&
      node.hasEncryptedLinks !== true &&
      (!isFiltered || isExposed(node, dataPathAddressOf(node))),
  };
  const reported = parseNodePorts(node.description?.engine.labels?.[NODE_PORTS_LABEL] ?? '');
  return [
    ...reported.filter(({ address }) => isExposed(node, address)),
    { purpose: 'vxlan', first: cluster.dataPathPort, protocol: 'udp' },
    { purpose: 'docker', first: dockerPort, protocol: 'tcp' },
  ]
    .filter(({ purpose }) => isInUse[purpose] === true)
    .map(({ purpose, first, protocol = 'tcp' }) => ({
      code: `exposed.${purpose}`,
      params: { port: `${String(first)}/${protocol}` },
    }));
}
