import { z } from 'zod';

import { objectMetaShape } from './meta.ts';

/** What a preview follows. Its texts come from the author of a pull request. */
export const PreviewHead = z.strictObject({
  branch: z.string(),
  commit: z.string(),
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
  /** For a fork: the only commit that may be built. */
  approval: z.strictObject({ commit: z.string(), by: z.string() }).optional(),
  /** Present once it counts toward the maximum, and owns the stack and the volumes with its name. */
  isAdmitted: z.literal(true).optional(),
  /** The progress of its first start from a backup. It gets no traffic before `ready`. */
  seed: z
    .strictObject({ phase: z.enum(['restoring', 'scrubbing', 'ready']), groupId: z.string() })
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
  /** After any cause but `closed`, the record stays, so that only the next push or a redeploy starts it again. */
  removal: z
    .strictObject({
      cause: z.enum(['closed', 'expired', 'manual', 'unscrubbed']),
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
