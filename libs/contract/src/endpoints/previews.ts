import { z } from 'zod';

import { ForgeKind, ForgeRepository, PreviewHead, PreviewOptions, PreviewState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref } from '../schemas/query.ts';

const PreviewView = z.strictObject({
  /** The name of its stack, with the prefix of the previews' project. */
  name: z.string(),
  ...PreviewHead.shape,
  state: PreviewState,
  /** Present if its services sleep until the next request. */
  isSleeping: z.boolean().optional(),
  /** Present if it is live, but a service lacks healthy tasks. `error` has the reason. */
  isDegraded: z.boolean().optional(),
  /** The commit that was deployed last. It differs from `commit` while a newer one waits or has failed. */
  deployedCommit: z.string().optional(),
  /** Absent until it is deployed, and if no service has a domain. */
  url: z.string().optional(),
  deploymentId: z.string().optional(),
  approvedBy: z.string().optional(),
  error: z.string().optional(),
  expiresAtMs: z.int().optional(),
});
export type PreviewView = z.infer<typeof PreviewView>;

const PreviewsView = z.strictObject({
  /** Null if previews are off. */
  settings: z
    .strictObject({
      ...PreviewOptions.omit({ variables: true }).shape,
      /** The values are never returned. */
      variableNames: z.array(z.string()),
      /** Absent without a token. Nothing is then reported to the Git server. */
      forge: ForgeRepository.optional(),
      owner: z.string(),
    })
    .nullable(),
  /** Newest first. */
  items: z.array(PreviewView),
  /** The last successful check of the repository by this leader. */
  checkedAtMs: z.int().optional(),
  /** Why the Git server cannot be read or written. */
  error: z.string().optional(),
});
export type PreviewsView = z.infer<typeof PreviewsView>;

const { shape } = PreviewOptions;

const PreviewsPatch = z
  .strictObject({
    ...PreviewOptions.omit({ variables: true }).shape,
    baseBranch: shape.baseBranch.nullable(),
    paths: shape.paths.nullable(),
    basicAuth: shape.basicAuth.nullable(),
    seed: shape.seed.nullable(),
    /** Generates a new password. */
    resetPassword: z.literal(true),
    /** Sets variables, or removes them with null. The others keep their values. */
    variableChanges: z.record(shape.variables.keyType, shape.variables.valueType.nullable()),
    /** A token for the API of the Git server. Pull requests need one. */
    token: z
      .string()
      .regex(/^[!-~]{1,4096}$/, 'must be one token without spaces')
      .nullable(),
    /** Needed unless the host is github.com, gitlab.com, codeberg.org or gitea.com. Forgejo is `gitea`. */
    forge: ForgeKind,
    /** Needed if the API is not at the standard path of the repository's host. */
    apiUrl: z.url({ protocol: /^https?$/ }).max(1024),
  })
  .partial();

const StackParams = z.strictObject({ stack: Ref });
/** `preview` is the number of a pull request, a branch, or the name of a preview. */
const PreviewParams = z.strictObject({ stack: Ref, preview: z.string().min(1).max(255) });
const common = { tag: 'stacks', scope: 'project', access: 'stack.write' } as const;
const changed = z.strictObject({ rev: z.int(), item: PreviewsView });
const changedPreview = z.strictObject({ rev: z.int(), item: PreviewView });

export const previewEndpoints = {
  listPreviews: endpoint({
    ...common,
    method: 'GET',
    path: '/stacks/:stack/previews',
    summary: 'List the previews of a stack, with their settings',
    access: 'stack.read',
    isAtLeader: true,
    hasLocalFallback: true,
    params: StackParams,
    response: PreviewsView,
  }),
  updatePreviews: endpoint({
    ...common,
    method: 'PATCH',
    path: '/stacks/:stack/previews',
    summary: 'Turn on the previews of a Git stack, or change their settings. Null clears a field',
    params: StackParams,
    body: PreviewsPatch,
    response: changed,
    example: { domain: 'preview.example.com', token: 'TOKEN' },
  }),
  getPreviewPassword: endpoint({
    ...common,
    method: 'GET',
    path: '/stacks/:stack/previews/password',
    summary: 'Get the generated password of the previews of a stack',
    params: StackParams,
    response: z.strictObject({ user: z.string(), password: z.string() }),
  }),
  disablePreviews: endpoint({
    ...common,
    method: 'DELETE',
    path: '/stacks/:stack/previews',
    summary: 'Turn off the previews of a stack, and remove them with their volumes',
    params: StackParams,
    response: changed,
  }),
  syncPreviews: endpoint({
    ...common,
    method: 'POST',
    path: '/stacks/:stack/previews/sync',
    summary: 'Check the repository for pull requests and branches now',
    params: StackParams,
    response: changed,
  }),
  approvePreview: endpoint({
    ...common,
    method: 'POST',
    path: '/stacks/:stack/previews/:preview/approve',
    summary: 'Allow one commit of a pull request from a fork or a bot to be built and deployed',
    params: PreviewParams,
    body: z.strictObject({
      /** The commit that was reviewed. The request fails if the pull request has another one by now. */
      commit: z.string().regex(/^[0-9a-f]{7,64}$/, 'must be a commit ID with at least 7 hexadecimal digits'),
    }),
    response: changedPreview,
    example: { commit: '4f2a9c1e8b7d' },
  }),
  redeployPreview: endpoint({
    ...common,
    method: 'POST',
    path: '/stacks/:stack/previews/:preview/redeploy',
    summary: 'Deploy a preview again, also after its expiry or removal. Its expiry starts again',
    params: PreviewParams,
    response: changedPreview,
  }),
  removePreview: endpoint({
    ...common,
    method: 'DELETE',
    path: '/stacks/:stack/previews/:preview',
    summary: 'Remove a preview with its volumes and images, until the next push',
    params: PreviewParams,
    response: changedPreview,
  }),
};
