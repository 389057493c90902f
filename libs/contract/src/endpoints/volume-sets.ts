import { z } from 'zod';

import { StandbyState, VolumeSetProblem } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { nodeShape } from '../schemas/host-lists.ts';
import { QueryList, Ref, changed, page } from '../schemas/query.ts';
import { WhyView } from '../schemas/why.ts';
import { CopyNodeState } from './volume-placements.ts';
import { VolumeTransferView } from './volume-transfers.ts';

export const StandbyView = z.object({
  ...nodeShape,
  state: StandbyState,
  /** An upper bound of the age of its state. Absent without a complete state, or without a report of its node. */
  lagMs: z.int().optional(),
  /** The time of the state that a failover would promote, by the clock of the primary. */
  stateAtMs: z.int().optional(),
  /** The progress of the snapshot that it is receiving. */
  receivedBytes: z.number().optional(),
  error: z.string().optional(),
});
export type StandbyView = z.infer<typeof StandbyView>;

/** The volumes and data directories that tasks use together, and that are replicated as one. */
export const VolumeSetView = z.object({
  id: z.string(),
  volumes: z.array(z.string()),
  services: z.array(z.string()),
  /** Absent if only a standby has reported the set, and while the standbys of removed data are deleted. */
  primary: z.object({ ...nodeShape, state: z.enum([...CopyNodeState.options, 'disconnected']) }).optional(),
  /** 0 for a set that has only a size limit. */
  standbysWanted: z.int(),
  /** `automatic` if every service has automatic failover. */
  failover: z.enum(['automatic', 'manual']),
  maxLagMs: z.int(),
  sizeLimitBytes: z.int().optional(),
  /** The size of the files, and how much more the size limit and the disk of the primary allow. */
  usedBytes: z.number().optional(),
  freeBytes: z.number().optional(),
  standbys: z.array(StandbyView),
  problems: z.array(z.object({ ...VolumeSetProblem.shape, why: WhyView })),
  /** Writes after `stateAtMs` are not in the promoted state. */
  lastFailover: z
    .object({ atMs: z.int(), stateAtMs: z.int(), fromNode: z.string(), toNode: z.string() })
    .optional(),
  /** The active conversion, switchover, failover or restore. */
  transfer: VolumeTransferView.optional(),
});
export type VolumeSetView = z.infer<typeof VolumeSetView>;

export const volumeSetEndpoints = {
  listVolumeSets: endpoint({
    method: 'GET',
    path: '/volume-sets',
    tag: 'volumes',
    summary: 'List replicated and size-limited volumes, with their standbys and the current lag',
    access: 'node.read',
    scope: 'cluster',
    isAtLeader: true,
    /** Exact volume names. */
    query: z.strictObject({ volume: QueryList.optional() }),
    response: page(VolumeSetView),
  }),
  promoteVolume: endpoint({
    method: 'POST',
    path: '/volume-transfers/promote',
    tag: 'volumes',
    summary:
      'Start making a standby the primary of a volume. Repeating the request returns the active transfer',
    access: 'volume.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      volume: z.string().min(1).max(4096),
      /** Defaults to the standby with the newest state on which the services fit. */
      to: Ref.optional(),
      /**
       * Promote the last state of the standby without the primary. If an unavailable primary makes this necessary, the
       * error of a request without it has the details `node` and `stateAtMs`.
       */
      acceptLoss: z.boolean().optional(),
    }),
    response: changed(VolumeTransferView),
    example: { volume: 'shop_pgdata', to: 'worker-2' },
  }),
};
