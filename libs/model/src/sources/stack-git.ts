import { z } from 'zod';

import { BuildTimeoutMs } from './build.ts';
import { ForgeRepository, PreviewOptions } from './preview-settings.ts';

/** The principal that Git sync deploys as. Its permissions are evaluated at each deploy. */
export const StackGitOwner = z.strictObject({
  /** The project in which the owner acts. Absent for the default project. */
  project: z.string().optional(),
  kind: z.enum(['user', 'token', 'local']),
  /** The ID of the user or token. Absent for a host's local administrator. */
  id: z.string().optional(),
  /** `user:ada`, `token:ci` or `local:root@manager-1`, as in the audit log. */
  actor: z.string(),
  name: z.string(),
});
export type StackGitOwner = z.infer<typeof StackGitOwner>;

/** How Git sync builds the `build` sections of a stack. */
export const StackGitBuild = z.strictObject({
  /** A node ID or name. If absent, the default build node. */
  node: z.string().min(1).max(256).optional(),
  /** The time limit of each build. If absent, one hour. */
  timeoutMs: BuildTimeoutMs.optional(),
});
export type StackGitBuild = z.infer<typeof StackGitBuild>;

export const PreviewSettings = z.strictObject({
  ...PreviewOptions.shape,
  forge: z.strictObject({ ...ForgeRepository.shape, encryptedToken: z.string() }).optional(),
  /** The generated password. The controller adds it if it is absent. */
  password: z.string().optional(),
  /** Previews are deployed with at most the permissions of a deployer, and only as long as this principal has them. */
  owner: StackGitOwner,
  setAtMs: z.int(),
});
export type PreviewSettings = z.infer<typeof PreviewSettings>;

export const GitCommit = z.strictObject({ id: z.string(), subject: z.string() });
export type GitCommit = z.infer<typeof GitCommit>;

/**
 * The Git sync settings and status of a stack. It is written only on a change, not at each poll. It contains secrets,
 * so no API returns it in full.
 */
export const StackGit = z.strictObject({
  /** The repository URL, without credentials. */
  address: z.string(),
  /** A branch, a tag, a full ref such as `refs/heads/main`, or a commit. If absent, the remote's default branch. */
  ref: z.string().optional(),
  paths: z.array(z.string()).min(1),
  /** Name of the cluster secret with the credentials. */
  secret: z.string().optional(),
  /** The polling interval. If absent, there is no polling. */
  everyMs: z.int().optional(),
  /** Authenticates webhook requests. If absent, the webhook is disabled. */
  webhookSecret: z.string().optional(),
  variables: z.record(z.string(), z.string()).optional(),
  /** Keeps services that were removed from the Compose files. */
  isPruneOff: z.boolean().optional(),
  /** If absent, nothing is built, and services run existing images. */
  build: StackGitBuild.optional(),
  owner: StackGitOwner,
  setAtMs: z.int(),
  /** They end when the address changes. */
  previews: PreviewSettings.optional(),
  /** The SSH host keys in `known_hosts` format. They are pinned at the first connection (trust on first use). */
  hostKeys: z.string().optional(),
  /** The last deployed commit, with the time and the resulting stack revision. */
  commit: GitCommit,
  deployedAtMs: z.int(),
  revision: z.int().positive(),
  /** Why the newest commit is not deployed. */
  error: z
    .strictObject({
      message: z.string(),
      sinceMs: z.int(),
      /** `build_failed`: a build failed, timed out or was cancelled. Other errors have no code. */
      code: z.enum(['build_failed']).optional(),
    })
    .optional(),
});
export type StackGit = z.infer<typeof StackGit>;
