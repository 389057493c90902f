import { SwarmError } from '@skep/kernel';
import type { Node } from '@skep/model';
import { encryptionProblemOf } from '@skep/model/network-encryption';
import { dataPathAddressOf, isPublicAddress } from '@skep/model/node-addresses';
import type { ReadTx, WriteTx } from '@skep/store';

import { nameOfNode } from '../../core/tasks/node-name.ts';

const NAMES_MAX = 3;

/**
 * Returns `hasEncryptedLinks` for a node that opens a session with the data path address `address`. A node that keeps its
 * address keeps its links as they are, because the WireGuard port between running nodes may be closed.
 */
export function encryptedLinksOf(tx: ReadTx, node: Node, address: string): true | undefined {
  if (!isPublicAddress(address)) {
    return undefined;
  }
  if (node.sessionEpoch === undefined) {
    // Only `swarm init --encrypt-networks=false` creates a cluster on a public address without encryption.
    return tx.count('node') > 1 || tx.cluster()?.encryptNetworks === true ? true : undefined;
  }
  return address === dataPathAddressOf(node) ? node.hasEncryptedLinks : true;
}

/** Names the first few ready nodes that cannot encrypt, each with the cause. Undefined if all can. */
export function encryptionProblemsOf(tx: ReadTx): string | undefined {
  const problems = tx.list('node').flatMap((node) => {
    const cause = node.status.state === 'ready' ? encryptionProblemOf(node) : undefined;
    return cause === undefined ? [] : [`${nameOfNode(node)} (${cause})`];
  });
  const rest = problems.length > NAMES_MAX ? ` and ${String(problems.length - NAMES_MAX)} more` : '';
  return problems.length === 0 ? undefined : `${problems.slice(0, NAMES_MAX).join(', ')}${rest}`;
}

/**
 * Encrypts the traffic of the public nodes that still use plain text.
 * @throws SwarmError `failed_precondition` if that would cut off a node.
 */
export function encryptPublicLinks(tx: WriteTx): void {
  const plain = tx
    .list('node')
    .filter((node) => node.hasEncryptedLinks !== true && isPublicAddress(dataPathAddressOf(node)));
  const problems = plain.length === 0 ? undefined : encryptionProblemsOf(tx);
  if (problems !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `encryptNetworks: the cluster has nodes with public addresses, so every node needs WireGuard; fix ${problems}, then try again`,
    );
  }
  plain.forEach((node) => tx.update('node', { ...node, hasEncryptedLinks: true }));
}
