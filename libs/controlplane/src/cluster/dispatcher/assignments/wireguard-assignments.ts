import type { Cluster, Node } from '@skep/model';
import {
  DEFAULT_NETWORK_KEY_INTERVAL_MS,
  WIREGUARD_LABEL,
  isEncryptedNetwork,
  wireGuardIdentityOf,
} from '@skep/model/network-encryption';
import type { WireGuardPeer } from '@skep/wire';

import type { AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';

export function wireGuardLabelOf(node: Node | undefined): string | undefined {
  return node?.description?.engine.labels?.[WIREGUARD_LABEL];
}

export function keyRotationOf(cluster: Cluster | undefined): NonNullable<WireGuardPeer['rotation']> {
  return {
    generation: cluster?.networkKeyGeneration ?? 0,
    intervalMs: cluster?.networkKeyIntervalMs ?? DEFAULT_NETWORK_KEY_INTERVAL_MS,
  };
}

/** Whether a node on these networks may have a tunnel to any other node. */
export function needsAllKeys(view: AssignmentView, nodeId: string, networkIds: ReadonlySet<string>): boolean {
  return (
    view.encryptedNodeIds.has(nodeId) ||
    [...networkIds].some((id) => isEncryptedNetwork(view.tx.get('network', id)?.spec.driverOpts))
  );
}

/**
 * Returns the public key of the node `id` for a receiving node. Each node gets its own entry, which confirms its key
 * and has the rotation settings. Every node gets the entries of the nodes with encrypted links. For the others, see
 * {@link needsAllKeys}.
 */
export function desiredWireGuardPeer(
  view: AssignmentView,
  id: string,
  receiver: { readonly nodeId: string; readonly needsPeerKeys: boolean },
): DesiredObject | undefined {
  const isSelf = id === receiver.nodeId;
  const node =
    isSelf || receiver.needsPeerKeys || view.encryptedNodeIds.has(id) ? view.tx.get('node', id) : undefined;
  const identity = wireGuardIdentityOf(node);
  if (identity === undefined) {
    return undefined;
  }
  const peer = { nodeId: id, publicKey: identity.publicKey, port: identity.port };
  const value = isSelf ? { ...peer, rotation: keyRotationOf(view.tx.cluster()) } : peer;
  return {
    change: { op: 'put', kind: 'wireguardPeer', id, value },
    // All receivers share the label's string.
    fingerprint: isSelf ? JSON.stringify(value) : (wireGuardLabelOf(node) ?? ''),
  };
}
