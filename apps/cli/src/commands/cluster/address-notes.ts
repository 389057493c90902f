import { isBehindNat, openPorts, plainNetworkNames, publicAddressesOf } from '@skep/health/host';
import { errorMessage, hostOf } from '@skep/kernel';
import { explainReason, nodeName } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { print } from '../../terminal/output.ts';

/** Explains what follows from the first node's addresses. The cluster exists, so a failure does not end `swarm init`. */
export async function printAddressNotes(connection: Connection): Promise<void> {
  const notes = await addressNotes(connection).catch((error: unknown) => [
    `The open ports were not checked (${errorMessage(error)}). Run "swarm doctor".`,
  ]);
  notes.forEach((text) => print(`${text}\n`));
}

async function addressNotes({ client }: Connection): Promise<string[]> {
  const [cluster, node, { items: networks }] = await Promise.all([
    client.call('getCluster', {}),
    client.call('getNode', { params: { node: 'self' } }),
    client.call('listNetworks', {}),
  ]);
  const plain = plainNetworkNames(networks).length;
  const settings = {
    cluster: { ...cluster, strictNodeAddresses: cluster.strictNodeAddresses === true },
    hasPlainNetwork: plain > 0,
    hasEncryptedNetwork: plain < networks.length,
  };
  const notes: string[] = [];
  if (isBehindNat(node)) {
    notes.push(
      `No interface of this host has the address ${hostOf(node.status.addr)}, so Skep assumes that NAT forwards it to this host.`,
    );
  }
  if (settings.hasEncryptedNetwork) {
    notes.push('Overlay and ingress traffic between nodes is encrypted with WireGuard.');
  }
  const addresses = publicAddressesOf(node).join(', ');
  const ports = openPorts(node, settings)
    .map(({ code, params }) =>
      explainReason({ code, params: { ...params, nodes: nodeName(node) } }, terminalReader(Date.now())),
    )
    .map(({ headline, next }) => `\n    ${headline} ${next}`);
  if (addresses !== '' && ports.length > 0) {
    notes.push(
      `These ports face the internet on ${addresses}, unless a firewall blocks them:\n${ports.join('')}`,
    );
  }
  return notes;
}
