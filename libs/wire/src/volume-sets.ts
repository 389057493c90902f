import { z } from 'zod';

import { CopyMark, VolumeSetId } from '@skep/model';

import { CopyName, TransferId } from './volumes.ts';

export const SET_VOLUMES_MAX = 100;

const Counter = z.int().nonnegative();

/** The project in which a former primary names the volumes that it keeps aside. Absent: the default project. */
const project = z.string().max(64).optional();

/** The part that a node plays in a volume set. The node stores it, and continues without a leader. */
export const SetRole = z.discriminatedUnion('type', [
  /** Serves snapshots to the listed nodes, and keeps the last snapshot of each as the base of the next. */
  z.strictObject({
    type: z.literal('primary'),
    term: Counter,
    standbyIds: z.array(z.string()).max(16),
    sizeBytes: z.int().positive().optional(),
  }),
  /** Receives snapshots. Without `from`, it only keeps its state. */
  z.strictObject({
    type: z.literal('standby'),
    from: z.strictObject({ nodeId: z.string(), addr: z.string() }).optional(),
    project,
  }),
  /** Deletes its snapshots. */
  z.strictObject({ type: z.literal('none'), project }),
]);
export type SetRole = z.infer<typeof SetRole>;

/** The last complete snapshot that a standby has on its disk. */
export const StandbySnapshot = z.object({
  volumes: z.array(CopyName),
  term: Counter,
  /** The last time at which the primary had exactly this state, by the primary's clock. It advances while the set is idle. */
  atMs: z.int(),
  /** An upper bound of the time since then, measured without comparing the clocks of two nodes. */
  ageMs: z.number().nonnegative(),
});
export type StandbySnapshot = z.infer<typeof StandbySnapshot>;

export const SetStatus = z.object({
  setId: VolumeSetId,
  /** The highest revision that the node has accepted; 0 before the first. */
  revision: Counter,
  /** `primary` while the node has volumes in the set, even stale ones. */
  role: z.enum(['primary', 'standby']),
  snapshot: StandbySnapshot.optional(),
  /** The progress of the snapshot that a standby is receiving. */
  receivedBytes: z.number().optional(),
  /** The size of the files, and how much more the size limit and the host's disk allow. */
  usedBytes: z.number().optional(),
  freeBytes: z.number().optional(),
  /** Why the node cannot play its role. The text stays the same while the cause does. */
  error: z.string().optional(),
});
export type SetStatus = z.infer<typeof SetStatus>;

/**
 * Requests of the leader, as members of `HostRequest`. All are idempotent. A request
 * with a lower `revision` than the node has accepted fails with `failed_precondition`.
 */
export const VOLUME_SET_REQUESTS = [
  z.strictObject({ ask: z.literal('inspectSets') }),
  /**
   * A node gives up its volumes for the roles `standby` and `none` only if all are stale and no container runs on them.
   * If they were `replaced` and have changed since their last replicated snapshot, it keeps them under new names.
   */
  z.strictObject({ ask: z.literal('configureSet'), setId: VolumeSetId, revision: Counter, role: SetRole }),
  /**
   * To a standby: reach a state that the primary had after the first request with this `passId`. Responds within a
   * second; the same `passId` follows that pass.
   */
  z.strictObject({ ask: z.literal('syncSet'), setId: VolumeSetId, passId: TransferId }),
  /** To a standby: stop receiving, and turn its snapshot into these volumes. Each gets the data version of the snapshot. */
  z.strictObject({
    ask: z.literal('promoteSet'),
    setId: VolumeSetId,
    revision: Counter,
    transferId: TransferId,
    volumes: z
      .array(z.strictObject({ name: CopyName, mark: CopyMark.optional() }))
      .min(1)
      .max(SET_VOLUMES_MAX),
    /** Overwrite volumes that have these names and are not in the set. */
    replace: z.boolean(),
  }),
] as const;
export type VolumeSetRequest = z.infer<(typeof VOLUME_SET_REQUESTS)[number]>;

export const VOLUME_SET_RESPONSES = {
  inspectSets: z.array(SetStatus),
  /** The port on which the node serves snapshots; absent if it is closed. */
  configureSet: z.object({ port: z.int().optional() }),
  syncSet: z.object({ isDone: z.boolean(), bytes: z.number(), totalBytes: z.number().optional() }),
  /** `StandbySnapshot.atMs` of the promoted state. */
  promoteSet: z.object({ stateAtMs: z.int() }),
} as const;
