import { z } from 'zod';

import { ObjectName, StackRestorePhase } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { nodeShape } from '../schemas/host-lists.ts';
import { Ref, changed } from '../schemas/query.ts';
import { VolumeTransferView } from './volume-transfers.ts';

/** What the restore of a stack does. */
export const StackRestorePlan = z.object({
  /** The stack that is created or replaced. */
  stack: z.string(),
  /** Send it as `backup` after a dry run, so that the confirmed backup is the one that is restored. */
  backup: z.string(),
  backupAtMs: z.int(),
  /** The revision in the backup. Absent for a stack of `docker stack deploy`. */
  revision: z.int().optional(),
  /** The restore overwrites services or data, so the request needs `replace`. */
  needsReplace: z.boolean(),
  /** Volumes and data directories. `sourceName` differs from `name` in a copy. */
  volumes: z.array(
    z.object({
      name: z.string(),
      sourceName: z.string(),
      ...nodeShape,
      sizeBytes: z.number().optional(),
      overwrites: z.boolean(),
    }),
  ),
  services: z.array(
    z.object({ name: z.string(), image: z.string(), op: z.enum(['create', 'replace', 'remove']) }),
  ),
  /** What is not restored, or not copied. `kind` is `volume`, `mount`, `port`, `label`, `network`, `host-access` or `git`. */
  omitted: z.array(z.object({ kind: z.string(), name: z.string(), reason: z.string() })),
  warnings: z.array(z.string()),
});
export type StackRestorePlan = z.infer<typeof StackRestorePlan>;

/** The restore of a stack. It continues after a change of leader. */
export const StackRestoreView = z.object({
  id: z.string(),
  stack: z.string(),
  sourceStack: z.string(),
  backup: z.string(),
  phase: StackRestorePhase,
  /** The progress on each node. */
  transfers: z.array(VolumeTransferView),
  error: z.string().optional(),
  /** It ended while data was being replaced. The stack cannot start until a restore completes, or this one is abandoned. */
  isPartial: z.boolean().optional(),
  createdAtMs: z.int(),
  /** Absent while the restore is active. */
  endedAtMs: z.int().optional(),
});
export type StackRestoreView = z.infer<typeof StackRestoreView>;

const params = z.strictObject({ stack: ObjectName });

export const stackRestoreEndpoints = {
  restoreStack: endpoint({
    method: 'POST',
    path: '/stacks/:stack/restore',
    tag: 'stacks',
    summary:
      'Start restoring the data of a stack and the revision that wrote it from one backup, or plan that',
    access: 'cluster.backup',
    scope: 'project',
    params,
    body: z.strictObject({
      /** Defaults to the backup with the newest data of the stack. */
      backup: Ref.optional(),
      /** Restore an isolated copy under this name. The original is not affected. */
      as: ObjectName.optional(),
      /** The node for a new copy, and for the data of lost nodes. Other data is replaced where it is. */
      toNode: Ref.optional(),
      /** Confirms that existing services and data are overwritten. A dry run does not need it. */
      replace: z.boolean().optional(),
      /** Accept a backup that lacks some volumes. Otherwise the error names this field. */
      allowMissing: z.boolean().optional(),
      /** False leaves the stack stopped. */
      start: z.boolean().optional(),
      /** Return the plan, and change nothing. It fails with the errors of the restore. */
      dryRun: z.boolean().optional(),
      /** Defaults to the passphrase of the schedule. */
      passphrase: z.string().min(1).max(1024).optional(),
    }),
    /** A dry run has no `item`. Follow a restore with `getStackRestore` for `plan.stack`. */
    response: z.object({ rev: z.int(), plan: StackRestorePlan, item: StackRestoreView.optional() }),
    example: { as: 'staging', dryRun: true },
  }),
  getStackRestore: endpoint({
    method: 'GET',
    path: '/stacks/:stack/restore',
    tag: 'stacks',
    summary: 'Get the latest restore into a stack. `item` is absent if there was none in the last day',
    access: 'stack.read',
    scope: 'project',
    isAtLeader: true,
    params,
    response: z.object({ item: StackRestoreView.optional() }),
  }),
  cancelStackRestore: endpoint({
    method: 'POST',
    path: '/stacks/:stack/restore/cancel',
    tag: 'stacks',
    summary: 'Cancel the restore into a stack',
    access: 'cluster.backup',
    scope: 'project',
    params,
    body: z.strictObject({
      /** For a restore that has ended with `isPartial`: allow the stack to start with the data that it has. */
      abandon: z.boolean().optional(),
    }),
    response: changed(StackRestoreView),
    example: {},
  }),
};
