import { z } from 'zod';

import { BindingKind, ProjectName, RoleName, Share, SharedKind } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { CUSTOM_ROLE_PERMISSIONS } from '../schemas/project-permissions.ts';
import { Ref, Removed, changed, listShape, page } from '../schemas/query.ts';

const Description = z
  .string()
  .max(200)
  .regex(/^\P{Cc}*$/u, 'must be one line without control characters');

/** A project as the caller sees it. */
export const ProjectView = z.strictObject({
  name: z.string(),
  description: z.string().optional(),
  /** Absent for the default project. */
  createdAtMs: z.int().optional(),
  /** The start of the names of its objects. It is empty for the default project. */
  prefix: z.string(),
  /** The built-in role that is closest to the caller's permissions. */
  role: z.string(),
  /** The caller's permissions in the project. */
  permissions: z.array(z.string()),
  stacks: z.int(),
  services: z.int(),
});
export type ProjectView = z.infer<typeof ProjectView>;

export const RoleBindingView = z.strictObject({
  kind: BindingKind,
  /** The name of the user, group or token. */
  name: z.string(),
  /** The ID of the user or token, or the name of the group. */
  id: z.string(),
  role: z.string(),
});
export type RoleBindingView = z.infer<typeof RoleBindingView>;

export const ProjectRoleView = z.strictObject({
  name: z.string(),
  description: z.string().optional(),
  isBuiltIn: z.boolean(),
  permissions: z.array(z.string()),
});
export type ProjectRoleView = z.infer<typeof ProjectRoleView>;

const ProjectParams = z.strictObject({ project: Ref });
const BindingParams = z.strictObject({ project: Ref, kind: BindingKind, subject: Ref });
const ShareParams = z.strictObject({ project: Ref, kind: SharedKind, name: Ref });

export const projectEndpoints = {
  listProjects: endpoint({
    method: 'GET',
    path: '/projects',
    tag: 'projects',
    summary: 'List the projects in which you have a role',
    access: 'signed-in',
    scope: 'account',
    query: z.strictObject(listShape),
    response: page(ProjectView),
  }),
  createProject: endpoint({
    method: 'POST',
    path: '/projects',
    tag: 'projects',
    summary: 'Create a project',
    access: 'cluster.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({ name: ProjectName, description: Description.optional() }),
    response: changed(ProjectView),
    example: { name: 'staging' },
  }),
  getProject: endpoint({
    method: 'GET',
    path: '/projects/:project',
    tag: 'projects',
    summary: 'Get a project',
    access: 'service.read',
    scope: 'project',
    params: ProjectParams,
    response: ProjectView,
  }),
  patchProject: endpoint({
    method: 'PATCH',
    path: '/projects/:project',
    tag: 'projects',
    summary: 'Change the description of a project',
    access: 'project.write',
    scope: 'project',
    params: ProjectParams,
    body: z.strictObject({ description: Description }),
    response: changed(ProjectView),
    example: { description: 'Tests before each release' },
  }),
  removeProject: endpoint({
    method: 'DELETE',
    path: '/projects/:project',
    tag: 'projects',
    summary: 'Remove an empty project, and revoke the tokens that are limited to it',
    access: 'cluster.write',
    scope: 'project',
    params: ProjectParams,
    response: Removed,
  }),
  listRoleBindings: endpoint({
    method: 'GET',
    path: '/projects/:project/bindings',
    tag: 'projects',
    summary: 'List the users, groups and tokens that have a role in a project',
    access: 'project.write',
    scope: 'project',
    params: ProjectParams,
    response: z.object({ items: z.array(RoleBindingView), rev: z.int() }),
  }),
  putRoleBinding: endpoint({
    method: 'PUT',
    path: '/projects/:project/bindings/:kind/:subject',
    tag: 'projects',
    summary: 'Give a user, group or token a role in a project, instead of its current one',
    access: 'project.write',
    scope: 'project',
    params: BindingParams,
    body: z.strictObject({ role: RoleName }),
    response: changed(RoleBindingView),
    example: { role: 'deployer' },
  }),
  removeRoleBinding: endpoint({
    method: 'DELETE',
    path: '/projects/:project/bindings/:kind/:subject',
    tag: 'projects',
    summary: 'Remove the role of a user, group or token in a project',
    access: 'project.write',
    scope: 'project',
    params: BindingParams,
    response: Removed,
  }),
  listShares: endpoint({
    method: 'GET',
    path: '/projects/:project/shares',
    tag: 'projects',
    summary: 'List the networks, secrets and configs that a project shares',
    access: 'project.write',
    scope: 'project',
    params: ProjectParams,
    response: z.object({ items: z.array(Share), rev: z.int() }),
  }),
  putShare: endpoint({
    method: 'PUT',
    path: '/projects/:project/shares/:kind/:name',
    tag: 'projects',
    summary: 'Set the projects that can use a network, secret or config. An empty list ends the share',
    access: 'project.write',
    scope: 'project',
    params: ShareParams,
    body: z.strictObject({
      projects: z.array(ProjectName).max(200),
      /** The projects that the client last read. The request fails if they have changed. */
      expected: z.array(ProjectName).max(200).optional(),
    }),
    response: changed(Share),
    example: { projects: ['staging'] },
  }),
  listProjectRoles: endpoint({
    method: 'GET',
    path: '/project-roles',
    tag: 'projects',
    summary: 'List the built-in and custom roles that a project can bind',
    access: 'signed-in',
    scope: 'account',
    response: z.object({ items: z.array(ProjectRoleView), rev: z.int() }),
  }),
  putProjectRole: endpoint({
    method: 'PUT',
    path: '/project-roles/:role',
    tag: 'projects',
    summary: 'Create or replace a custom role. Every role can also list the objects of its project',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ role: RoleName }),
    body: z.strictObject({
      description: Description.optional(),
      permissions: z.array(z.enum(CUSTOM_ROLE_PERMISSIONS)).max(CUSTOM_ROLE_PERMISSIONS.length),
    }),
    response: changed(ProjectRoleView),
    example: { permissions: ['task.logs', 'task.exec'] },
  }),
  removeProjectRole: endpoint({
    method: 'DELETE',
    path: '/project-roles/:role',
    tag: 'projects',
    summary: 'Remove a custom role that no binding or token uses',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ role: Ref }),
    response: Removed,
  }),
};
