import { hostOf, plainAddress } from '@skep/kernel';
import type { Node } from '@skep/model';
import type { Member } from '@skep/raft';

import { CLOSE_POLICY } from '../channel.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

/** The close code that notifies a manager of its removal from the cluster. */
export const CLOSE_REMOVED = 4003;
/** Close code for a second host that connects as a member: a known clone, or one whose original is connected. */
export const CLOSE_CLONED = 4009;
export const REMOVED_REASON = 'this member was removed from the cluster';
export const CLONED_REASON = 'this host is a clone of a manager';

/** `Node.clones` of the managers that have any, by node ID. */
export type ManagerClones = ReadonlyMap<string, NonNullable<Node['clones']>>;

/** The identity that a manager claims when it connects to a peer. */
export interface PeerHello {
  readonly version: string | undefined;
  readonly nodeId: string;
  readonly remoteAddress: string;
  readonly from: number;
  readonly to: number;
  /**
   * The peer's cluster epoch: the time of the last forced recovery or restore, or 0 if there was none. Undefined if the
   * peer has just joined.
   */
  readonly epochMs: number | undefined;
}

/** The state of the manager that accepts the connection. */
export interface LocalMember {
  readonly raftId: number;
  readonly isClosed: boolean;
  readonly members: readonly Member[];
  readonly removed: readonly number[];
  readonly clones: ManagerClones;
  readonly epochMs: number | undefined;
}

export type Admission =
  | { readonly isAccepted: false; readonly code: number; readonly reason: string }
  | { readonly isAccepted: true };

const reject = (code: number, reason: string): Admission => ({ isAccepted: false, code, reason });

/**
 * Whether a host shares the identity of a manager, but not its log. The host at the member's committed address has the
 * log, even if another one has the node's session. That one can vote only after it has joined as a new member.
 */
export function isClone(
  { nodeId, remoteAddress }: Pick<PeerHello, 'nodeId' | 'remoteAddress'>,
  { members, clones }: Pick<LocalMember, 'members' | 'clones'>,
): boolean {
  const record = clones.get(nodeId);
  if (record === undefined) {
    return false;
  }
  const hosts = [record.addr, ...record.rejected].map((address) => plainAddress(address));
  const memberHost = hostOf(members.find((member) => member.nodeId === nodeId)?.addr ?? record.addr);
  const original = hosts.includes(memberHost) ? memberHost : hosts[0];
  const host = plainAddress(remoteAddress);
  return host !== original && hosts.includes(host);
}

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
  return isClone(peer, local) ? reject(CLOSE_CLONED, CLONED_REASON) : { isAccepted: true };
}

/**
 * Returns the epoch to adopt from the sender of a Raft message, if it is newer. A connection alone does not prove that
 * two members share a group: a new member replays old memberships, and so connects to abandoned members.
 */
export function epochToAdopt(senderMs: number | undefined, localMs: number | undefined): number | undefined {
  return localMs === undefined || (senderMs ?? 0) > localMs ? senderMs : undefined;
}
