import { z } from 'zod';

import { Actor } from '../audit/history.ts';
import { objectMetaShape } from '../base/meta.ts';
import { Secret } from '../containers/secret.ts';
import { NetworkSpec } from '../networks/network.ts';
import { ServiceSpec } from '../services/service.ts';
import { VolumeUser } from '../volumes/volume.ts';
import { Stack } from './stack.ts';

const Payload = Secret.pick({ spec: true, data: true, declaredDigest: true });

/** The objects of a stack in a backup. Services refer to the other objects by name. */
export const StackDefinition = Stack.pick({
  source: true,
  variables: true,
  failureAction: true,
  isQuarantined: true,
}).extend({
  services: z.array(
    z.strictObject({
      spec: ServiceSpec,
      /** The image digest that ran. */
      digest: z.string().optional(),
      /** A job or a one-shot service, which a restore does not run. */
      isOneShot: z.boolean(),
      /** See `Service`. */
      hasSafeDefaults: z.literal(true).optional(),
    }),
  ),
  networks: z.array(NetworkSpec),
  secrets: z.array(Payload),
  configs: z.array(Payload),
  /** See `StackSnapshot`. */
  packed: z.string().optional(),
});
export type StackDefinition = z.infer<typeof StackDefinition>;

/**
 * `copying`: the stack runs while the nodes stage the data. `stopping`: all of its tasks stop. `switching`: the data and
 * then the services are replaced.
 */
export const StackRestorePhase = z.enum([
  'copying',
  'stopping',
  'switching',
  'completed',
  'failed',
  'cancelled',
]);

/** The restore of a stack from a backup. Its ID is the `groupId` of its volume transfers. */
export const StackRestore = z.strictObject({
  ...objectMetaShape,
  /** The stack that is created or replaced. */
  stack: z.string(),
  /** The name of the stack in the backup. */
  sourceStack: z.string(),
  backup: z.string(),
  actor: Actor,
  phase: StackRestorePhase,
  /** It contains secrets, and is removed when the restore ends. */
  definition: StackDefinition.optional(),
  /** The restored copies, with the slots that they belong to. */
  bindings: z.array(z.strictObject({ name: z.string(), nodeId: z.string(), users: z.array(VolumeUser) })),
  /** The volumes that the backup lacks, and that had no data at the start. They must still have none at the switch. */
  emptyVolumes: z.array(z.string()).optional(),
  /** Whether the stack starts after the restore. */
  start: z.boolean(),
  /** Whether the stack was stopped before the restore stopped it. */
  wasStopped: z.boolean().optional(),
  /** This restore or its predecessor ended while switching. The stack may have mixed data, and cannot start. */
  isPartial: z.boolean().optional(),
  error: z.string().optional(),
  endedAtMs: z.int().optional(),
});
export type StackRestore = z.infer<typeof StackRestore>;
