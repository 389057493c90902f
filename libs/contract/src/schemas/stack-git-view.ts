import { z } from 'zod';

import { GitCommit, StackGit } from '@skep/model';

import { DeploymentSummary } from './deployment-view.ts';

const shape = StackGit.shape;

/** The Git sync fields that a list of stacks includes. */
export const StackGitSummary = z.strictObject({
  address: shape.address,
  ref: shape.ref,
  commit: GitCommit,
  error: shape.error,
});
export type StackGitSummary = z.infer<typeof StackGitSummary>;

/** A sync that builds images before it deploys. */
export const RunningSync = z.object({
  id: z.string(),
  commit: GitCommit,
  /** The IDs of the builds that have started, in order. */
  builds: z.array(z.string()),
});
export type RunningSync = z.infer<typeof RunningSync>;

/** The Git sync of a stack, without credentials, the webhook secret or the values of variables. */
export const StackGitView = z.strictObject({
  ...StackGitSummary.shape,
  paths: shape.paths,
  secret: shape.secret,
  pollIntervalMs: shape.everyMs,
  /** The webhook's path on any manager. */
  webhook: z.strictObject({ path: z.string() }).optional(),
  variables: z.array(z.string()),
  prune: z.boolean(),
  build: shape.build,
  runningSync: RunningSync.optional(),
  /** The latest deployment from Git. `commit` and `deployedAtMs` show what was stored, not whether it runs. */
  deployment: DeploymentSummary.optional(),
  /** The user who set up the sync. Deploys run with that user's permissions. */
  setBy: z.string(),
  setAtMs: shape.setAtMs,
  deployedAtMs: shape.deployedAtMs,
  /** The stack has since been deployed from another source. The next commit or manual sync replaces that deploy. */
  isReplaced: z.boolean(),
  /** Absent until the current leader has polled the repository. */
  lastPollAtMs: z.int().optional(),
  /** Absent if the stack syncs only by webhook or on request. */
  nextPollAtMs: z.int().optional(),
  /** The trusted SSH host keys, in the format of `ssh-keygen -l`. */
  hostKeys: z.array(z.string()).optional(),
});
export type StackGitView = z.infer<typeof StackGitView>;
