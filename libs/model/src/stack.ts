import { z } from 'zod';

import { objectMetaShape } from './meta.ts';
import { ObjectName } from './name.ts';
import { StackGit } from './stack-git.ts';

/**
 * The service label with a digest of the service's Compose definition at its last deploy. Docker clients preserve it in
 * an update, and drop it when they deploy a stack file.
 */
export const FILE_DIGEST_LABEL = 'skep.deployed';

/**
 * A self-contained snapshot of one stack revision. A rollback needs none of the files that the Compose file referred
 * to.
 */
export const StackSnapshot = z.strictObject({
  revision: z.int().positive(),
  /** The revision's files without secrets, packed by the managers. */
  packed: z.string(),
  /** The IDs of its secrets and configs, by kind and name (`secret/shop_pw`), while those versions are retained. */
  payloads: z.record(z.string(), z.string()),
});
export type StackSnapshot = z.infer<typeof StackSnapshot>;

/** A stack, with its Compose file stored verbatim for each revision. */
export const Stack = z.strictObject({
  ...objectMetaShape,
  name: ObjectName,
  revision: z.int().positive(),
  /** The Compose file. Absent if the client deployed individual objects, as the Docker CLI does. */
  source: z.string().optional(),
  /** Values of `${VARIABLES}` at the last deploy. */
  variables: z.record(z.string(), z.string()).optional(),
  deployedBy: z.string(),
  message: z.string().optional(),
  /** Snapshots of the current and earlier revisions, newest first. */
  copies: z.array(StackSnapshot).optional(),
  /** Present while Git sync is enabled. */
  git: StackGit.optional(),
  /**
   * The time of the last revision, if the stack was updated since then without a new one. Otherwise use `updatedAtMs`.
   */
  deployedAtMs: z.int().optional(),
  /**
   * Present while a deploy in several Raft entries runs, or after it was interrupted. `replaced` lists the secrets and
   * configs (`config/name`) whose new version some services may not have yet.
   */
  incompleteDeploy: z.strictObject({ replaced: z.array(z.string()) }).optional(),
});
export type Stack = z.infer<typeof Stack>;
