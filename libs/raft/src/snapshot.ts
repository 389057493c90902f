import type { Membership } from './membership.ts';

/** A snapshot's last included index and term, and the membership at that index. */
export interface SnapshotMeta {
  readonly logIndex: number;
  readonly term: number;
  readonly membership: Membership;
}

/**
 * A snapshot of the application. `data` is opaque to Raft. A host that streams snapshots from a file leaves it empty
 * when sending, and fills it in before it steps the received message.
 */
export interface Snapshot {
  readonly meta: SnapshotMeta;
  readonly data: Uint8Array;
}
