import { z } from 'zod';

import { GitCommit, StackGit } from '@skep/model';

import { renamedFrom } from './renamed-fields.ts';

const shape = StackGit.shape;

/** What a list of stacks tells of the repository that one follows. */
export const StackGitSummary = z.strictObject({
  address: shape.address,
  ref: shape.ref,
  commit: GitCommit,
  error: shape.error,
});
export type StackGitSummary = z.infer<typeof StackGitSummary>;

/** How a stack follows a git repository: no credentials, no webhook's secret, and of variables the names alone. */
export const StackGitView = z.strictObject({
  ...StackGitSummary.shape,
  paths: shape.paths,
  secret: shape.secret,
  pollIntervalMs: renamedFrom('everyMs', shape.everyMs),
  /** Where a webhook calls; host and port are those that reach a manager. */
  webhook: z.strictObject({ path: z.string() }).optional(),
  variables: z.array(z.string()),
  prune: z.boolean(),
  /** Who set it up: deploys have their rights. */
  setBy: z.string(),
  setAtMs: shape.setAtMs,
  deployedAtMs: shape.deployedAtMs,
  /** Somebody deployed another text since; the next commit, or a look that is asked for, takes its place. */
  isReplaced: z.boolean(),
  /** Absent until the current leader has polled the repository. */
  lastPollAtMs: renamedFrom('lookedAtMs', z.int().optional()),
  /** Absent if the stack syncs only by webhook or on request. */
  nextPollAtMs: renamedFrom('nextLookAtMs', z.int().optional()),
  /** Keys of the SSH server that are trusted, as `ssh-keygen -l` shows them. */
  hostKeys: z.array(z.string()).optional(),
});
export type StackGitView = z.infer<typeof StackGitView>;
