import { z } from 'zod';

import { ObjectName, ProjectName, StackRestorePhase } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { nodeShape } from '../schemas/host-lists.ts';
import { changed } from '../schemas/query.ts';
import { VolumeTransferView } from './volume-transfers.ts';

const renamed = { name: z.string(), newName: z.string() };

/** What the move of a stack to another project does. */
export const StackMovePlan = z.object({
  stack: z.string(),
  /** The qualified name of the stack after the move. */
  target: z.string(),
  /** Send it after a dry run, so that the stack moves only as it was confirmed. */
  digest: z.string(),
  services: z.array(z.object(renamed)),
  /** Volumes and data directories. One that is not copied keeps its files where they are. */
  volumes: z.array(z.object({ ...renamed, ...nodeShape, isCopied: z.boolean() })),
  warnings: z.array(z.string()),
});
export type StackMovePlan = z.infer<typeof StackMovePlan>;

/** The move of a stack. It continues after a change of leader. */
export const StackMoveView = z.object({
  id: z.string(),
  stack: z.string(),
  target: z.string(),
  phase: StackRestorePhase,
  /** The progress on each node. */
  transfers: z.array(VolumeTransferView),
  error: z.string().optional(),
  createdAtMs: z.int(),
  /** Absent while the move is active. */
  endedAtMs: z.int().optional(),
});
export type StackMoveView = z.infer<typeof StackMoveView>;

/** A move concerns two projects, so only an administrator of the cluster can start or see it. */
const common = {
  tag: 'stacks',
  access: 'cluster.write',
  scope: 'project',
  params: z.strictObject({ stack: ObjectName }),
} as const;

export const stackMoveEndpoints = {
  moveStack: endpoint({
    ...common,
    method: 'POST',
    path: '/stacks/:stack/move',
    summary: 'Start moving a stack and its data to another project, or plan that',
    body: z.strictObject({
      /** The project that gets the stack. */
      to: ProjectName,
      /** The digest of a plan. The request fails if the stack has changed since. */
      digest: z.string().max(128).optional(),
      /** Return the plan, and change nothing. It fails with the errors of the move. */
      dryRun: z.boolean().optional(),
    }),
    /** A dry run has no `item`. Follow a move with `getStackMove` for the old name. */
    response: z.object({ rev: z.int(), plan: StackMovePlan, item: StackMoveView.optional() }),
    example: { to: 'production', dryRun: true },
  }),
  getStackMove: endpoint({
    ...common,
    method: 'GET',
    path: '/stacks/:stack/move',
    summary:
      'Get the latest move of a stack, by its old name. `item` is absent if there was none in the last day',
    isAtLeader: true,
    response: z.object({ item: StackMoveView.optional() }),
  }),
  cancelStackMove: endpoint({
    ...common,
    method: 'POST',
    path: '/stacks/:stack/move/cancel',
    summary: 'Cancel the move of a stack',
    response: changed(StackMoveView),
  }),
};
