import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';

/** What a preview follows. Its texts come from the author of a pull request. */
export const PreviewHead = z.strictObject({
  branch: z.string(),
  commit: z.string(),
  /** Present if a bot has proposed it. */
  isBot: z.literal(true).optional(),
  /** Absent for the preview of a branch. */
  pullRequest: z
    .strictObject({
      number: z.int(),
      title: z.string(),
      author: z.string(),
      url: z.string(),
      isFork: z.boolean(),
    })
    .optional(),
});
export type PreviewHead = z.infer<typeof PreviewHead>;

export const PreviewState = z.enum([
  'awaitingApproval',
  'queued',
  'seeding',
  'deploying',
  'live',
  'failed',
  'removing',
  'removed',
]);
export type PreviewState = z.infer<typeof PreviewState>;

/** The preview of a pull request or a branch. Its ID is the name of its stack. */
export const Preview = z.strictObject({
  ...objectMetaShape,
  /** The name of the stack whose repository it follows. */
  source: z.string(),
  head: PreviewHead,
  /** The last push, approval or redeploy. The expiry counts from it. */
  activeAtMs: z.int(),
  /** For a fork or a bot: the only commit that may be built. */
  approval: z.strictObject({ commit: z.string(), by: z.string() }).optional(),
  /** Present once it counts toward the maximum, and owns the stack and the volumes with its name. */
  isAdmitted: z.literal(true).optional(),
  /** The progress of its first start from a backup. It gets no traffic before `ready`. */
  seed: z
    .strictObject({
      phase: z.enum(['planning', 'restoring', 'scrubbing', 'loading', 'cleaning', 'ready']),
      groupId: z.string(),
      /** A digest of the settings that decide which data it gets. */
      recipe: z.string().optional(),
      /** The volumes that are restored unchanged. */
      copied: z.array(z.string()).optional(),
      /** The services that have a result of the scrub to load. */
      loaders: z.array(z.string()).optional(),
      /** The one of them that runs now, with its dependencies. */
      loader: z.string().optional(),
    })
    .optional(),
  /** The result of the last attempt. `key` identifies its commit, its settings and the last redeploy. */
  attempt: z
    .strictObject({
      key: z.string(),
      deploymentId: z.string().optional(),
      error: z.string().optional(),
      retryAtMs: z.int().optional(),
    })
    .optional(),
  /** Present once a commit of the head was deployed. */
  deployed: z.strictObject({ commit: z.string(), url: z.string().optional() }).optional(),
  /** The repositories of the images that were built for it. */
  images: z.array(z.string()).optional(),
  /**
   * After `closed`, the record is deleted. After `outdated`, the preview starts again with new data. Otherwise the record
   * stays, so that only the next push or a redeploy starts it again.
   */
  removal: z
    .strictObject({
      cause: z.enum(['closed', 'expired', 'manual', 'unscrubbed', 'outdated']),
      sinceMs: z.int(),
      isDone: z.literal(true).optional(),
      error: z.string().optional(),
    })
    .optional(),
  /** What the Git server has received last. An empty text means that a request may have taken effect. */
  report: z.strictObject({ digest: z.string(), commentId: z.string().optional() }).optional(),
});
export type Preview = z.infer<typeof Preview>;

/** What the leader knows about the Git server of a stack with previews. */
export interface PreviewHealth {
  readonly checkedAtMs?: number | undefined;
  readonly error?: { readonly message: string; readonly sinceMs: number } | undefined;
}
