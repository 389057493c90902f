import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { Manifest, SnapshotName } from '../../engine/volume/local/set/set-record.ts';

/*
 * A standby sends `POST /volumes/v1/.sets/<set ID>/poll` with a `Poll` to its primary. The response is a series of
 * `Update` lines in JSON, and of empty lines that keep the connection alive. An update without `snapshot` confirms that
 * the standby's newest snapshot is still current. After an update with `snapshot`, the rest of the response is the output
 * of `btrfs send`. An error is a header or a trailer, as for a move.
 */

/** In the place of a transfer ID, none of which starts with a dot. */
export const SETS_PATH = '.sets';

/** The least time between two snapshots, and the time between two confirmations. */
export const SNAPSHOT_INTERVAL_MS = 3_000;
export const KEEPALIVE_MS = 4_000;
export const SNAPSHOTS_MAX = 64;
export const POLL_BYTES_MAX = 16 * 1024;
export const UPDATE_BYTES_MAX = 8 * 1024 * 1024;

const Position = Manifest.pick({ name: true, term: true, sequence: true });
export type Position = z.infer<typeof Position>;

export const Poll = z.object({
  /** The standby's newest snapshot, which is complete and on its disk. */
  newest: Position.optional(),
  /** The snapshots on which it can apply an incremental stream, newest first. */
  bases: z.array(SnapshotName).max(SNAPSHOTS_MAX),
  /** The first update must be a state that the primary had after this request. */
  isUrgent: z.boolean(),
});
export type Poll = z.infer<typeof Poll>;

export const Update = z.object({
  /** When the primary had this state, by its clock. */
  atMs: z.int(),
  /** The same instant, in monotonic time since the primary received the request. It can be negative. */
  elapsedMs: z.number(),
  /** The snapshots that other nodes have. After a failover, they are the bases for those nodes. */
  keep: z.array(SnapshotName).max(SNAPSHOTS_MAX),
  snapshot: z.object({ manifest: Manifest, base: SnapshotName.optional() }).optional(),
});
export type Update = z.infer<typeof Update>;

/** Returns why a standby with the snapshot `newest` must not follow a primary that is at `primary`. */
export function regression(
  newest: Omit<Position, 'name'> | undefined,
  primary: Omit<Position, 'name'>,
): SwarmError | undefined {
  if (newest !== undefined && primary.term < newest.term) {
    return new SwarmError('failed_precondition', 'the standby has the state of a later primary');
  }
  if (primary.term === newest?.term && primary.sequence < newest.sequence) {
    return new SwarmError(
      'failed_precondition',
      "the standby has a newer state than the primary, whose disk went back in time; promote the standby, or remove it to keep the primary's state",
    );
  }
  return undefined;
}
