import { z } from 'zod';

import { QuotaUsage } from '../access/quota.ts';
import { objectMetaShape } from '../base/meta.ts';
import { ObjectName } from '../base/name.ts';
import { StackGit } from '../sources/stack-git.ts';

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

/** What a revision of a stack needed while it served, besides its snapshot. None of it is pruned. */
const GoodStackRevision = z.strictObject({
  revision: z.int().positive(),
  services: z.array(
    z.strictObject({
      name: z.string(),
      specVersion: z.int().nonnegative().optional(),
      fileDigest: z.string().optional(),
      image: z.string(),
      /** The digest that ran. */
      digest: z.string().optional(),
      /** A job or a one-shot service, which a rollback does not run. */
      isOneShot: z.boolean(),
      /** In a project with a quota: what stays reserved for it until the next revision is good. */
      usage: QuotaUsage.optional(),
    }),
  ),
  /** The IDs of its networks, and of the versions of its secrets and configs. */
  objectIds: z.array(z.string()),
  volumes: z.array(z.string()),
});
export type GoodStackRevision = z.infer<typeof GoodStackRevision>;

/** A release is `good` once its deployment is live. A `failed` one can still become good, if a retry succeeds. */
export const StackReleaseState = z.enum(['candidate', 'good', 'failed']);
export type StackReleaseState = z.infer<typeof StackReleaseState>;

/** One revision of a stack, which releases its services, jobs and migrations together. */
const StackRelease = z.strictObject({
  revision: z.int().positive(),
  state: StackReleaseState,
  /** The highest spec version of the stack's services after the deploy. Higher ones are separate updates. */
  specVersion: z.int().nonnegative(),
  /** The Git commit that it deploys or restores. */
  commitId: z.string().optional(),
  /** It restores an earlier revision. */
  isRollback: z.literal(true).optional(),
  /** Its migrations may not have run, so deploying it again is a retry and not a rollback. */
  isUnproven: z.literal(true).optional(),
  /** One of its services has been rolled back, or its canary aborted. */
  hasRolledBackService: z.literal(true).optional(),
  /** Present while a separate update of one of its services has failed. */
  hasFailedUpdate: z.literal(true).optional(),
});
export type StackRelease = z.infer<typeof StackRelease>;

const StackReleases = z.strictObject({
  /** The recent releases, newest first. The first one is that of the current revision. */
  history: z.array(StackRelease),
  /** What the last good releases need, newest first. Releases with the same content count once. */
  good: z.array(GoodStackRevision),
  /** The services that are removed once the current revision is live. */
  deferredIds: z.array(z.string()).optional(),
  /** Why the automatic rollback of the current revision was rejected. It is not retried. */
  rollbackError: z.string().optional(),
});
export type StackReleases = z.infer<typeof StackReleases>;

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
  releases: StackReleases,
  /** Present if the entire stack rolls back when a deployment fails. */
  failureAction: z.literal('rollback').optional(),
  /** The backup that this revision was restored from. Git sync deploys nothing over it automatically. */
  restoredFrom: z.string().optional(),
  /** A restored copy, until a user lifts this. Its services have the same mark. */
  isQuarantined: z.literal(true).optional(),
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

/** Returns the release of the current revision of a stack. */
export const currentReleaseOf = ({
  revision,
  releases,
}: Pick<Stack, 'revision' | 'releases'>): StackRelease =>
  releases.history[0] ?? { revision, state: 'candidate', specVersion: 0 };
