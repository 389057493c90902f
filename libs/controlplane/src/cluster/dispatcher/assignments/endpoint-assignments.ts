import { type Node } from '@skep/model';

import type { AssignmentView } from './assignment-view.ts';
import { withFingerprint, type DesiredObject } from './change-cache.ts';
import { splitEndpointId, toAttachedEndpoint, toWirePeer } from './wire-objects.ts';

export function desiredPeer(node: Node | undefined): DesiredObject | undefined {
  const value = node && toWirePeer(node);
  return value && withFingerprint({ op: 'put', kind: 'peer', id: value.nodeId, value });
}

/** Returns the endpoint of a task or a standalone container. */
export function desiredEndpoint(view: AssignmentView, id: string): DesiredObject | undefined {
  const { tx } = view;
  const { memberId, networkId } = splitEndpointId(id);
  const task = tx.get('task', memberId);
  if (task !== undefined) {
    const node = tx.get('node', task.nodeId ?? '');
    const service = tx.get('service', task.serviceId);
    return view.shared.endpoint(id, task, { networkId, node, service });
  }
  const attachment = tx.get('attachment', memberId);
  const value = attachment && toAttachedEndpoint(attachment, networkId);
  return value && withFingerprint({ op: 'put', kind: 'endpoint', id, value });
}
