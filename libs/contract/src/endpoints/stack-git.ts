import { z } from 'zod';

import { ObjectName, PayloadName, StackGitBuild } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Plan } from '../schemas/plan.ts';
import { Ref, Removed, changed } from '../schemas/query.ts';
import { RunningSync, StackGitView } from '../schemas/stack-git-view.ts';
import { StackDeployed, resolveImage } from './stacks.ts';

const StackParams = z.strictObject({ stack: ObjectName });

const MINUTE_MS = 60_000;
const WEEK_MS = 10_080 * MINUTE_MS;

const Variables = z.record(z.string().min(1).max(256), z.string().max(65_536));

const settingsShape = {
  /** `https://git.example/team/shop.git`, `ssh://git@git.example/team/shop.git` or `git@git.example:team/shop.git`; no credentials. */
  address: z.string().min(1, 'the repository URL is required').max(2048),
  /** A branch, tag or commit. Defaults to the repository's default branch. */
  ref: z.string().min(1).max(256).optional(),
  /**
   * Compose files in the repository, where later ones override earlier ones. Defaults to `compose.yaml` or Compose's
   * other default names.
   */
  paths: z.array(z.string().min(1).max(4096)).min(1).max(16).optional(),
  /** Name of a cluster secret with `user:token`, a token, or an SSH key. */
  secret: PayloadName.optional(),
  /** If absent, the repository is not polled. */
  pollIntervalMs: z.int().min(MINUTE_MS).max(WEEK_MS).optional(),
  /** Values for `${NAME}` interpolation. They replace all stored ones, and cannot be read back. */
  variables: Variables.optional(),
  /** Sets these variables and keeps the other stored ones; `null` removes one. With `variables`, it applies to those. */
  variableChanges: z.record(Variables.keyType, Variables.valueType.nullable()).optional(),
  /** Whether to remove services that are not in the files. Default true. */
  prune: z.boolean().optional(),
  /**
   * Builds the images of `build` sections; `{}` selects the defaults. `null` turns builds off. If absent, a stack keeps its
   * setting, and a new one does not build.
   */
  build: StackGitBuild.nullable().optional(),
};

/**
 * A new webhook, returned only once. Enter it in GitHub, GitLab or Gitea, or send the secret as `Authorization:
 * Bearer`.
 */
export const WebhookCreated = z.strictObject({
  path: z.string(),
  /** The URL on the responding manager, as other hosts reach it. Behind a proxy, use the proxy's host instead. */
  url: z.string(),
  secret: z.string(),
});

/** Whether to revert drift since the last deploy. Default false. */
const reset = z.boolean().optional();

/** Whether to pull the base images and build all images again, even if their inputs are unchanged. Default false. */
const rebuild = z.boolean().optional();

const StackGitDeployed = z.object({
  ...changed(StackGitView).shape,
  /** The qualified name of the stack. */
  stack: z.string().optional(),
  /** The changes of the deploy. Absent if there was nothing to deploy. */
  plan: Plan.optional(),
  /** If a sync had nothing to deploy: the objects that were changed (`drift`) or removed (`op` is `create`) by hand. */
  drift: Plan.shape.actions.optional(),
  services: StackDeployed.shape.services,
  deploymentId: StackDeployed.shape.deploymentId,
  webhook: WebhookCreated.optional(),
});
export type StackGitDeployed = z.infer<typeof StackGitDeployed>;

const exampleAddress = 'https://git.example/team/shop.git';

const syncStackGit = endpoint({
  method: 'POST',
  path: '/stacks/:stack/git/sync',
  tag: 'stacks',
  summary: 'Sync a stack with its Git repository. Deploys a new commit, or replaces a manual deploy',
  access: 'stack.write',
  scope: 'project',
  params: StackParams,
  body: z.strictObject({ reset, rebuild }).optional(),
  response: StackGitDeployed,
});

export const stackGitEndpoints = {
  getStackGit: endpoint({
    method: 'GET',
    path: '/stacks/:stack/git',
    tag: 'stacks',
    summary: 'Get the Git sync settings and status of a stack, or null if it has none',
    access: 'stack.read',
    scope: 'project',
    isAtLeader: true,
    params: StackParams,
    response: z.strictObject({ git: StackGitView.nullable() }),
  }),
  deployStackGit: endpoint({
    method: 'PUT',
    path: '/stacks/:stack/git',
    tag: 'stacks',
    summary:
      'Deploy a stack from a Git repository and enable Git sync. If the deploy fails, nothing is changed',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    body: z.strictObject({
      ...settingsShape,
      /** `true` creates a webhook if there is none, and `false` removes it. Unchanged if absent. */
      webhook: z.boolean().optional(),
      reset,
      rebuild,
    }),
    response: StackGitDeployed,
    example: {
      address: exampleAddress,
      ref: 'main',
      paths: ['deploy/compose.yaml'],
      pollIntervalMs: 300_000,
    },
  }),
  planStackGit: endpoint({
    method: 'POST',
    path: '/stacks/:stack/git/plan',
    tag: 'stacks',
    summary: 'Plan a deploy from a Git repository. Errors in the files are returned in `blockers`',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    body: z.strictObject({ ...settingsShape, reset, resolveImage }).omit({ pollIntervalMs: true }),
    response: Plan,
    example: { address: exampleAddress, ref: 'main' },
  }),
  updateStackGit: endpoint({
    method: 'PATCH',
    path: '/stacks/:stack/git',
    tag: 'stacks',
    summary:
      'Update the Git sync settings of a stack. Omitted fields are unchanged, and null clears a field. A change of source deploys immediately',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    body: z.strictObject({
      address: settingsShape.address.optional(),
      ref: settingsShape.ref.nullable(),
      paths: settingsShape.paths.nullable(),
      secret: settingsShape.secret.nullable(),
      pollIntervalMs: settingsShape.pollIntervalMs.nullable(),
      variables: settingsShape.variables.nullable(),
      variableChanges: settingsShape.variableChanges,
      prune: settingsShape.prune,
      build: settingsShape.build,
      /** `true` generates a new secret, and `false` removes the webhook. */
      webhook: z.boolean().optional(),
      /** Trusts the SSH server's current host key after a key change. */
      forgetHostKey: z.boolean().optional(),
    }),
    response: StackGitDeployed,
    example: { pollIntervalMs: null, webhook: true },
  }),
  syncStackGit,
  getStackGitSync: endpoint({
    method: 'GET',
    path: '/stacks/:stack/git/sync/:sync',
    tag: 'stacks',
    summary:
      'Get the progress or result of a sync that builds images. A request that starts such a sync fails with 503 and the ID in `details.syncId`, and the sync continues',
    access: 'stack.write',
    scope: 'project',
    isAtLeader: true,
    params: StackParams.extend({ sync: Ref }),
    /** A sync that is still running has neither `result` nor `error`. */
    response: RunningSync.extend({
      result: StackGitDeployed.optional(),
      error: z.object({ code: z.string(), message: z.string() }).optional(),
    }),
  }),
  lookAtStackGit: { ...syncStackGit, path: '/stacks/:stack/git/look', aliasOf: 'syncStackGit' },
  removeStackGit: endpoint({
    method: 'DELETE',
    path: '/stacks/:stack/git',
    tag: 'stacks',
    summary: 'Disable Git sync. The stack keeps running',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: Removed,
  }),
};
