import { z } from 'zod';

import { DirectoryOwner, StaleVolume, StandbyState, VolumeStorage } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { nodeShape } from '../schemas/host-lists.ts';
import { QueryList, QueryFlag, Ref, Removed, changed } from '../schemas/query.ts';

/** The name of a volume, or the absolute path of a data directory. */
const VolumeName = z.string().min(1).max(4096);

export const CopyNodeState = z.enum(['ready', 'paused', 'drained', 'down', 'removed']);

/** One copy of a named volume or data directory, as the replicated store knows it. The node may be down or removed. */
export const VolumePlacementView = z.object({
  name: z.string(),
  type: z.enum(['volume', 'directory']),
  ...nodeShape,
  nodeState: CopyNodeState,
  storage: VolumeStorage,
  /**
   * `bound`: slots of services return to it. `unused`: no existing service is bound to it. `stale`: no task may use it.
   * `unavailable`: bound, but its node is down or removed. Its data may be intact.
   */
  state: z.enum(['bound', 'unused', 'stale', 'unavailable']),
  stale: StaleVolume.optional(),
  /** Copies and backups of the same data have the same ID. Absent for network storage. */
  dataId: z.string().optional(),
  /** Increases when the data is used, moved, backed up or restored. */
  generation: z.int().optional(),
  /**
   * Why no task starts on this copy. `empty` and `absent`: its data is missing. `outdated`: the data has had a newer
   * state. `diverged`: another copy has different writes. `superseded`: it is stale, and its successor is not known.
   */
  problem: z.enum(['empty', 'absent', 'outdated', 'diverged', 'superseded']).optional(),
  /** The stack and relative path of a data directory. */
  owner: DirectoryOwner.optional(),
  /** Absent until the node has reported the copy. */
  hasData: z.boolean().optional(),
  /** No other node has its data, so its removal requires `force`. */
  isOnlyCopy: z.boolean().optional(),
  /** `serviceId` is absent for a service that was removed. A service of the same name takes the binding over. */
  users: z.array(z.object({ service: z.string(), slot: z.int(), serviceId: z.string().optional() })),
  /** The active move or restore that involves it. */
  transferId: z.string().optional(),
  /** The volume set of which it is the primary. */
  setId: z.string().optional(),
  /** Present if it is replicated, even while it has no standby. */
  standbys: z.array(z.object({ ...nodeShape, state: StandbyState })).optional(),
  /** It holds the writes of a former primary that no standby received: the name of the volume that they went to. */
  divergedFrom: z.string().optional(),
  /** The newest intact backup of its data, on whichever node the data was at the time. */
  lastBackup: z.object({ name: z.string(), atMs: z.int(), generation: z.int().optional() }).optional(),
});
export type VolumePlacementView = z.infer<typeof VolumePlacementView>;

export const volumePlacementEndpoints = {
  listVolumePlacements: endpoint({
    method: 'GET',
    path: '/volume-placements',
    tag: 'volumes',
    summary:
      'List the nodes that hold each named volume and data directory, and the services that are bound to them',
    access: 'node.read',
    scope: 'cluster',
    /** Exact volume names, and IDs or names of nodes and services. */
    query: z.strictObject({
      volume: QueryList.optional(),
      node: QueryList.optional(),
      service: QueryList.optional(),
    }),
    response: z.object({
      items: z.array(VolumePlacementView),
      rev: z.int(),
      /** Whether tasks start without their data when its node is unavailable; see `volumeFailover` of the cluster. */
      isFailoverEnabled: z.boolean(),
      /** Set while a restored cluster waits for its volumes. */
      recoverySinceMs: z.int().optional(),
    }),
  }),
  useVolume: endpoint({
    method: 'PUT',
    path: '/volume-placements',
    tag: 'volumes',
    summary: 'Bind services to the copy of a volume on a node. No data is copied or deleted',
    access: 'volume.write',
    scope: 'cluster',
    body: z.strictObject({
      volume: VolumeName,
      node: Ref,
      /** Defaults to every service that mounts it. */
      service: Ref.optional(),
      /** Required when the slots of the service are bound to different copies. */
      slot: z.int().positive().optional(),
      /** Accept that the node has no copy or that its data is missing, so that the tasks start with an empty one. */
      allowEmpty: z.boolean().optional(),
    }),
    response: changed(VolumePlacementView),
    example: { volume: 'shop_pgdata', node: 'worker-2' },
  }),
  forgetVolume: endpoint({
    method: 'DELETE',
    path: '/volume-placements',
    tag: 'volumes',
    summary:
      'Forget a data directory, or a volume on a node that is down or removed. No file is deleted. A bound copy requires `force=true`',
    access: 'volume.write',
    scope: 'cluster',
    query: z.strictObject({ volume: VolumeName, node: Ref, force: QueryFlag.optional() }),
    response: Removed,
  }),
};
