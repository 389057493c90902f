import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';

export const VolumeSetId = z.string().regex(/^[a-z0-9]{8,64}$/);

/**
 * `syncing`: it has no complete state yet. `current`: its lag is within the maximum. `lagging`: its lag is above it.
 * `unreachable`: its node does not report. `removing`: its node has yet to delete it.
 */
export const StandbyState = z.enum(['syncing', 'current', 'lagging', 'unreachable', 'removing']);
export type StandbyState = z.infer<typeof StandbyState>;

/** A node that receives the snapshots of a volume set. The exact lag changes all the time, so it is not stored. */
export const Standby = z.strictObject({
  nodeId: z.string(),
  state: StandbyState,
  /** When it entered this state. */
  sinceMs: z.int(),
  /** Why its node cannot receive snapshots. */
  error: z.string().optional(),
});
export type Standby = z.infer<typeof Standby>;

/** Why a volume set lacks the protection that its services ask for, or why its failover waits for a user. */
export const VolumeSetProblem = z.strictObject({
  code: z.enum([
    /** Fewer nodes are suitable than standbys are wanted. */
    'noStandbyNode',
    'notConverted',
    /** The primary cannot take snapshots. */
    'primaryFailed',
    'nearlyFull',
    /** Only standbys have reported the set. */
    'noPrimary',
    /** The primary is unreachable, and no reachable standby has a complete state. */
    'noStandbyState',
    /** The primary is unreachable. A service has no automatic failover, or the cluster state was restored. */
    'failoverManual',
    /** The primary is unreachable, and every standby lags by more than the maximum. */
    'failoverLag',
    'promotionFailed',
  ]),
  /** The error message of a node or of the scheduler. */
  detail: z.string().optional(),
  /** The time of the newest state that a standby has. */
  stateAtMs: z.int().optional(),
});
export type VolumeSetProblem = z.infer<typeof VolumeSetProblem>;

/**
 * The volumes and data directories that tasks use together. One snapshot covers all of them, so each standby is a
 * crash-consistent state of the whole set. The bindings of the volumes decide which node is the primary.
 */
export const VolumeSet = z.strictObject({
  ...objectMetaShape,
  /** Sorted names. */
  volumes: z.array(z.string()),
  /** Absent if only a standby has reported the set, and while the standbys of removed data are deleted. */
  primaryId: z.string().optional(),
  /** Rises with each promotion, restore and selection of its data. A standby never replaces its state with that of a lower term. */
  term: z.int().nonnegative(),
  /** Rises when the role of a node changes. A node ignores requests with a lower revision than it has seen. */
  revision: z.int().nonnegative(),
  standbys: z.array(Standby),
  /** The settings of its services. They stay in effect while no service uses the volumes. */
  standbysWanted: z.int().nonnegative(),
  maxLagMs: z.int().positive(),
  sizeBytes: z.int().positive().optional(),
  problems: z.array(VolumeSetProblem).optional(),
  /** The last failover. Writes after `stateAtMs` are not in the promoted state. */
  lastFailover: z
    .strictObject({ atMs: z.int(), stateAtMs: z.int(), fromNode: z.string(), toNode: z.string() })
    .optional(),
});
export type VolumeSet = z.infer<typeof VolumeSet>;

/**
 * Marks a transfer of a volume set. `convert` copies plain volumes into the set on their node. `switchover` moves the set
 * to a standby without loss. `failover` promotes the last state of a standby without the primary.
 */
export const SetTransfer = z.strictObject({
  id: VolumeSetId,
  kind: z.enum(['convert', 'switchover', 'failover']),
  /** The leader has started it, not a user. */
  isAutomatic: z.boolean().optional(),
  /** The time of the promoted state, once the target has reported it. */
  stateAtMs: z.int().optional(),
});
export type SetTransfer = z.infer<typeof SetTransfer>;
