import type { Member } from '@skep/raft';

import { CLOSE_POLICY } from '../channel.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

/** The close code that notifies a manager of its removal from the cluster. */
export const CLOSE_REMOVED = 4003;
/** Close code for a second host that connects as a member whose connection is alive. */
export const CLOSE_CLONED = 4009;
export const REMOVED_REASON = 'this member was removed from the cluster';

/** The identity that a manager claims when it connects to a peer. */
export interface PeerHello {
  readonly version: string | undefined;
  readonly nodeId: string;
  readonly from: number;
  readonly to: number;
  /**
   * The peer's cluster epoch: the time of the last forced recovery or restore, or 0 if there was none. Undefined if the
   * peer has just joined or is too old to send it.
   */
  readonly epochMs: number | undefined;
}

/** The state of the manager that accepts the connection. */
export interface LocalMember {
  readonly raftId: number;
  readonly isClosed: boolean;
  readonly members: readonly Member[];
  readonly removed: readonly number[];
  readonly epochMs: number | undefined;
}

export type Admission =
  | { readonly isAccepted: false; readonly code: number; readonly reason: string }
  | { readonly isAccepted: true };

const reject = (code: number, reason: string): Admission => ({ isAccepted: false, code, reason });

/**
 * Decides whether to accept a Raft connection. When a group has split, the newer cluster epoch wins: a member that
 * exists only in the older group could roll the newer one back.
 */
export function admit(peer: PeerHello, local: LocalMember): Admission {
  const { from, epochMs } = peer;
  if (local.isClosed) {
    return reject(CLOSE_POLICY, 'this manager is stopping');
  }
  if (peer.version !== String(RAFT_WIRE_VERSION)) {
    return reject(CLOSE_POLICY, `this manager requires Raft protocol version ${String(RAFT_WIRE_VERSION)}`);
  }
  if (!Number.isSafeInteger(from) || from <= 0) {
    return reject(CLOSE_POLICY, '"from" is not a valid raft id');
  }
  const member = local.members.find((member) => member.raftId === from);
  const isOfOlderGroup = epochMs !== undefined && epochMs < (local.epochMs ?? 0) && member === undefined;
  if (isOfOlderGroup || local.removed.includes(from)) {
    return reject(CLOSE_REMOVED, REMOVED_REASON);
  }
  if (peer.to !== local.raftId) {
    return reject(CLOSE_POLICY, 'this address belongs to another member');
  }
  if (member !== undefined && member.nodeId !== peer.nodeId) {
    return reject(CLOSE_POLICY, 'the certificate does not belong to this member');
  }
  return { isAccepted: true };
}

/**
 * Returns the epoch to adopt from the sender of a Raft message, if it is newer. A connection alone does not prove that
 * two members share a group: a new member replays old memberships, and so connects to abandoned members.
 */
export function epochToAdopt(senderMs: number | undefined, localMs: number | undefined): number | undefined {
  return localMs === undefined || (senderMs ?? 0) > localMs ? senderMs : undefined;
}
