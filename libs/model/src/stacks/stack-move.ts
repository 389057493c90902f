import { z } from 'zod';

import { Actor } from '../audit/history.ts';
import { objectMetaShape } from '../base/meta.ts';
import { StackRestorePhase } from './stack-restore.ts';

/** The move of a stack to another project. Its ID is the `groupId` of the transfers that copy its volumes. */
export const StackMove = z.strictObject({
  ...objectMetaShape,
  stack: z.string(),
  /** The qualified name of the stack in its new project. */
  target: z.string(),
  actor: Actor,
  phase: StackRestorePhase,
  /** Identifies what the administrator confirmed. The move fails if the stack differs from it later. */
  digest: z.string(),
  /** Whether the stack was stopped before the move stopped it. */
  wasStopped: z.boolean().optional(),
  isCancelRequested: z.boolean().optional(),
  error: z.string().optional(),
  endedAtMs: z.int().optional(),
});
export type StackMove = z.infer<typeof StackMove>;
