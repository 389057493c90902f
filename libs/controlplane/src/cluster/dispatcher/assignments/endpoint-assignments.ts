import { defined } from '@skep/kernel';
import { sessionSupports, type Node } from '@skep/model';

import type { AssignmentView } from './assignment-view.ts';
import { withFingerprint, type DesiredObject } from './change-cache.ts';
import { isHiddenFrom } from './isolation-assignments.ts';
import { splitEndpointId, toAttachedEndpoint, toWirePeer } from './wire-objects.ts';

/** Returns a node as the peer of an agent with the given session level. */
export function desiredPeer(node: Node | undefined, sessionLevel: number): DesiredObject | undefined {
  const peer = node && toWirePeer(node);
  if (peer === undefined) {
    return undefined;
  }
  const value = defined<typeof peer>({
    ...peer,
    otherAddrs: sessionSupports(sessionLevel, 'peerAddresses') ? peer.otherAddrs : undefined,
    hasEncryptedLinks: sessionSupports(sessionLevel, 'safeDefaults') ? peer.hasEncryptedLinks : undefined,
  });
  return withFingerprint({ op: 'put', kind: 'peer', id: peer.nodeId, value });
}

/** Returns the endpoint of a task or a standalone container, for an agent with the given session level. */
export function desiredEndpoint(
  view: AssignmentView,
  id: string,
  sessionLevel: number,
): DesiredObject | undefined {
  const { tx } = view;
  const { memberId, networkId } = splitEndpointId(id);
  const task = tx.get('task', memberId);
  if (task !== undefined) {
    const isHidden = isHiddenFrom(tx, task.serviceName, sessionLevel);
    if (isHidden && tx.get('network', networkId)?.spec.ingress === true) {
      return undefined;
    }
    const node = tx.get('node', task.nodeId ?? '');
    const service = tx.get('service', task.serviceId);
    return view.shared.endpoint(id, task, { networkId, node, service, sessionLevel });
  }
  const attachment = tx.get('attachment', memberId);
  const value = attachment && toAttachedEndpoint(attachment, { networkId, sessionLevel });
  return value && withFingerprint({ op: 'put', kind: 'endpoint', id, value });
}
