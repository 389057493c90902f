import { z } from 'zod';

import { GitCommit, ObjectName, PayloadName, StackTemplate } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';

const settingsShape = {
  name: ObjectName,
  /** An HTTPS or SSH clone URL, without credentials. */
  url: z.string().min(1, 'the repository URL is required').max(2048),
  /** A branch, tag or commit. Defaults to the repository's default branch. */
  ref: z.string().min(1).max(256).optional(),
  /** The directory of the templates. Defaults to the root of the repository. */
  path: z.string().min(1).max(1024).optional(),
  /** Name of a cluster secret with `user:token`, a token, or an SSH key. */
  secret: PayloadName.optional(),
};

/** A template repository with the result of its last successful fetch. */
export const TemplateRepositoryView = z.strictObject({
  ...settingsShape,
  /** Absent, like `fetchedAtMs`, until the current leader has fetched the repository. */
  commit: GitCommit.optional(),
  fetchedAtMs: z.int().optional(),
  /** Why the last fetch failed. */
  error: z.string().optional(),
  templates: z.array(StackTemplate),
  /** The files that are not valid templates, by path from the repository root. */
  problems: z.array(z.strictObject({ file: z.string(), message: z.string() })),
});
export type TemplateRepositoryView = z.infer<typeof TemplateRepositoryView>;

const params = z.strictObject({ repository: ObjectName });

export const templateEndpoints = {
  listTemplateRepositories: endpoint({
    method: 'GET',
    path: '/template-repositories',
    tag: 'stacks',
    summary: 'List template repositories and their templates, which are cached for one minute',
    // Templates are the content of private repositories, so viewers may not read them.
    access: 'stack.write',
    scope: 'project',
    isAtLeader: true,
    response: z.strictObject({ items: z.array(TemplateRepositoryView) }),
  }),
  createTemplateRepository: endpoint({
    method: 'POST',
    path: '/template-repositories',
    tag: 'stacks',
    summary: 'Add a Git repository of templates. Fails if it cannot be fetched or has no valid template',
    access: 'cluster.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject(settingsShape),
    response: changed(TemplateRepositoryView),
    example: { name: 'team', url: 'https://git.example/team/templates.git', ref: 'main', path: 'stacks' },
  }),
  refreshTemplateRepository: endpoint({
    method: 'POST',
    path: '/template-repositories/:repository/refresh',
    tag: 'stacks',
    summary: 'Fetch a template repository now. A failed fetch is returned in `error`',
    access: 'stack.write',
    scope: 'project',
    isWrite: false,
    isAtLeader: true,
    params,
    response: z.strictObject({ item: TemplateRepositoryView }),
  }),
  removeTemplateRepository: endpoint({
    method: 'DELETE',
    path: '/template-repositories/:repository',
    tag: 'stacks',
    summary: 'Remove a template repository. Deployed stacks are not affected',
    access: 'cluster.write',
    scope: 'cluster',
    params,
    response: Removed,
  }),
};
