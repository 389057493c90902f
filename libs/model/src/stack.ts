import { z } from 'zod';

import { objectMetaShape } from './meta.ts';
import { ObjectName } from './name.ts';
import { StackGit } from './stack-git.ts';

/**
 * The service label `skep.deployed` is a digest of what the stack's file said of the service at its last deploy. Docker's
 * clients send labels back with what else they change, and drop it when they deploy a file of their own.
 */
export const FILE_DIGEST_LABEL = 'skep.deployed';

/** What a stack was at one revision, complete: going back needs no file that its text spoke of. */
export const StackCopy = z.strictObject({
  revision: z.int().positive(),
  /** Its texts without secrets, packed by the managers. */
  packed: z.string(),
  /** Ids of the secrets and configs that it had, by kind and name (`secret/shop_pw`), for as long as those versions are kept. */
  payloads: z.record(z.string(), z.string()),
});
export type StackCopy = z.infer<typeof StackCopy>;

/** A stack: the YAML that people wrote, kept word for word, one revision after another. */
export const Stack = z.strictObject({
  ...objectMetaShape,
  name: ObjectName,
  revision: z.int().positive(),
  /** The text as it was given; absent for stacks deployed by clients that send objects only (docker CLI). */
  source: z.string().optional(),
  /** Values of `${VARIABLES}` at the last deploy. */
  variables: z.record(z.string(), z.string()).optional(),
  deployedBy: z.string(),
  message: z.string().optional(),
  /** The present revision and those before it, the newest first. */
  copies: z.array(StackCopy).optional(),
  /** Present while it follows a git repository. */
  git: StackGit.optional(),
  /** Of the last revision, where the stack was written since without one; else `updatedAtMs`. */
  deployedAtMs: z.int().optional(),
  /**
   * Present while a deploy in several Raft entries runs, or after it was interrupted. `replaced` lists the secrets and
   * configs (`config/name`) whose new version some services may not have yet.
   */
  incompleteDeploy: z.strictObject({ replaced: z.array(z.string()) }).optional(),
});
export type Stack = z.infer<typeof Stack>;
