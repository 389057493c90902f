import { z } from 'zod';

import { SetTransfer, TransferPhase } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { nodeShape } from '../schemas/host-lists.ts';
import { Ref, Removed, changed, page } from '../schemas/query.ts';

/** A move of volumes to another node, or their restore from a backup. It continues after a change of leader. */
export const VolumeTransferView = z.object({
  id: z.string(),
  type: z.enum(['move', 'restore']),
  /** Set if the move is a conversion, switchover or failover of replicated volumes. */
  set: z.object(SetTransfer.shape).optional(),
  /** The requested volume, and those that must stay on one node with it. */
  volumes: z.array(z.string()),
  /** The source of a move, or the lost node that a restore replaces. */
  from: z.object(nodeShape).optional(),
  to: z.object(nodeShape),
  backup: z.string().optional(),
  /** The services that stop briefly and start on the target. */
  services: z.array(z.string()),
  phase: TransferPhase,
  isCancelRequested: z.boolean().optional(),
  /** Copied since the current leader took over, and the expected total. */
  bytes: z.number(),
  totalBytes: z.number().optional(),
  /** Why it failed. In an active phase: why the last attempt is being retried. */
  error: z.string().optional(),
  createdAtMs: z.int(),
  stoppedAtMs: z.int().optional(),
  endedAtMs: z.int().optional(),
});
export type VolumeTransferView = z.infer<typeof VolumeTransferView>;

/** A volume that a request for many volumes could not include. */
export const SkippedVolume = z.object({ volume: z.string(), ...nodeShape, reason: z.string() });
export type SkippedVolume = z.infer<typeof SkippedVolume>;

const Started = z.object({
  rev: z.int(),
  items: z.array(VolumeTransferView),
  skipped: z.array(SkippedVolume),
  warnings: z.array(z.string()),
});

const params = z.strictObject({ transfer: Ref });
const volume = z.string().min(1).max(4096);
/** Defaults to the passphrase of the schedule. */
const passphrase = z.string().min(1).max(1024).optional();

export const volumeTransferEndpoints = {
  listVolumeTransfers: endpoint({
    method: 'GET',
    path: '/volume-transfers',
    tag: 'volumes',
    summary: 'List active volume moves and restores, and those that ended in the last day, newest first',
    access: 'node.read',
    scope: 'cluster',
    isAtLeader: true,
    response: page(VolumeTransferView),
  }),
  getVolumeTransfer: endpoint({
    method: 'GET',
    path: '/volume-transfers/:transfer',
    tag: 'volumes',
    summary: 'Get the phase and progress of a move or restore',
    access: 'node.read',
    scope: 'cluster',
    isAtLeader: true,
    params,
    response: z.object({ item: VolumeTransferView }),
  }),
  moveVolume: endpoint({
    method: 'POST',
    path: '/volume-transfers',
    tag: 'volumes',
    summary:
      'Start moving a volume and its services to another node. Repeating the request returns the active move',
    access: 'volume.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      volume,
      /** Required when several nodes have a current copy. */
      from: Ref.optional(),
      /** If absent, the scheduler chooses. */
      to: Ref.optional(),
      /** Overwrite a copy on the target that no service is bound to. */
      replace: z.boolean().optional(),
    }),
    response: changed(VolumeTransferView),
    example: { volume: 'shop_pgdata', to: 'worker-2' },
  }),
  moveNodeVolumes: endpoint({
    method: 'POST',
    path: '/nodes/:node/move-volumes',
    tag: 'volumes',
    summary: 'Start moving every volume of a node that a replicated service or job is bound to',
    access: 'volume.write',
    scope: 'cluster',
    params: z.strictObject({ node: Ref }),
    body: z.strictObject({
      to: Ref.optional(),
      replace: z.boolean().optional(),
      /** Drain the node when all moves have completed. Nothing starts if a volume cannot be moved. */
      drain: z.boolean().optional(),
    }),
    response: Started,
    example: { drain: true },
  }),
  startVolumeRestore: endpoint({
    method: 'POST',
    path: '/volume-transfers/restore',
    tag: 'volumes',
    summary:
      'Start restoring a volume from a backup. If its node is down or removed, its services move with it',
    access: 'cluster.backup',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      volume,
      /** The volume's original node. Required if several nodes had a volume with this name. */
      node: Ref.optional(),
      /** Defaults to the newest backup that contains the volume. */
      backup: Ref.optional(),
      /**
       * Defaults to the original node if it is ready, then a ready node of the same name, then the scheduler's choice.
       */
      toNode: Ref.optional(),
      /** Restore under another name. No service is affected. */
      toVolume: z
        .string()
        .max(255)
        .regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/, 'must be a valid volume name')
        .optional(),
      /** Overwrite a volume that has data. Its services stop for the switch. */
      replace: z.boolean().optional(),
      /** Leave out the other volumes of its tasks. By default they are restored from the same backup. */
      only: z.boolean().optional(),
      passphrase,
    }),
    response: changed(VolumeTransferView),
    example: { volume: 'shop_pgdata', toNode: 'worker-2' },
  }),
  cancelVolumeTransfer: endpoint({
    method: 'POST',
    path: '/volume-transfers/:transfer/cancel',
    tag: 'volumes',
    summary: 'Cancel a move or restore. Services stay on their current nodes',
    access: 'volume.write',
    scope: 'cluster',
    params,
    response: changed(VolumeTransferView),
  }),
  recoverVolumes: endpoint({
    method: 'POST',
    path: '/cluster/recovery',
    tag: 'cluster',
    summary: 'Start restoring every unavailable volume from its newest backup, and move its services with it',
    access: 'cluster.backup',
    scope: 'cluster',
    body: z.strictObject({
      /** Only the volumes of this lost node. */
      node: Ref.optional(),
      /** Defaults to a ready node with the name of the lost one, then the scheduler's choice. */
      to: Ref.optional(),
      /** Overwrite a stale copy on the target. */
      replace: z.boolean().optional(),
      /** Return what would be started, and change nothing. */
      dryRun: z.boolean().optional(),
      passphrase,
    }),
    response: Started,
    example: { node: 'worker-3', to: 'worker-2' },
  }),
  endRecovery: endpoint({
    method: 'DELETE',
    path: '/cluster/recovery',
    tag: 'cluster',
    summary: 'Resume scheduled backups after a cluster restore, even if some volumes are still unavailable',
    access: 'cluster.backup',
    scope: 'cluster',
    response: Removed,
  }),
};
