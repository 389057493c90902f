import type { Member } from '@skep/raft';

import { CLOSE_POLICY } from './channel.ts';
import { RAFT_WIRE_VERSION } from './raft-wire.ts';

/** Close code by which a manager tells another that the cluster goes on without it. */
export const CLOSE_REMOVED = 4003;
/** Close code for a second host that connects as a member whose connection is alive. */
export const CLOSE_CLONED = 4009;
export const REMOVED_REASON = 'this member was removed from the cluster';

/** How a manager introduces itself when it connects to another one. */
export interface Introduction {
  readonly version: string | undefined;
  readonly nodeId: string;
  readonly from: number;
  readonly to: number;
  /**
   * When its group was begun anew by a forced recovery or from a backup; 0 when it never was. Undefined when it cannot
   * know: it has just joined, or is of a version that does not say.
   */
  readonly begunMs: number | undefined;
}

/** What the manager that is connected to knows. */
export interface Doorkeeper {
  readonly raftId: number;
  readonly isClosed: boolean;
  readonly members: readonly Member[];
  readonly removed: readonly number[];
  readonly begunMs: number | undefined;
}

export type Admission =
  | { readonly isWelcome: false; readonly code: number; readonly reason: string }
  | {
      readonly isWelcome: true;
      /** What this member did not know: when the group that counts it in was begun anew. */
      readonly begunMs?: number;
    };

const refuse = (code: number, reason: string): Admission => ({ isWelcome: false, code, reason });

/**
 * Decides whether a manager may speak Raft with this one. Of two groups that come from one the newer counts: a member that
 * only the older one knows would lead the newer one back.
 */
export function admit(guest: Introduction, own: Doorkeeper): Admission {
  const { from, begunMs } = guest;
  if (own.isClosed) {
    return refuse(CLOSE_POLICY, 'this manager is stopping');
  }
  if (guest.version !== String(RAFT_WIRE_VERSION)) {
    return refuse(CLOSE_POLICY, `this manager requires Raft protocol version ${String(RAFT_WIRE_VERSION)}`);
  }
  if (!Number.isSafeInteger(from) || from <= 0) {
    return refuse(CLOSE_POLICY, '"from" is not a valid raft id');
  }
  const known = own.members.find((member) => member.raftId === from);
  const isOfOlderGroup = begunMs !== undefined && begunMs < (own.begunMs ?? 0) && known === undefined;
  if (isOfOlderGroup || own.removed.includes(from)) {
    return refuse(CLOSE_REMOVED, REMOVED_REASON);
  }
  if (guest.to !== own.raftId) {
    return refuse(CLOSE_POLICY, 'this address belongs to another member');
  }
  if (known !== undefined && known.nodeId !== guest.nodeId) {
    return refuse(CLOSE_POLICY, 'the certificate does not belong to this member');
  }
  const isNews = begunMs !== undefined && (own.begunMs === undefined || begunMs > own.begunMs);
  return isNews ? { isWelcome: true, begunMs } : { isWelcome: true };
}
