import { z } from 'zod';

import { ProjectName, Role, RoleName, UserName, UserRole } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Removed, changed, listShape, page } from '../schemas/query.ts';
import { PasswordLinkView, RoleView, TokenView, UserView } from '../schemas/views.ts';
import { Password } from './session.ts';

export const TokenCreated = z.object({
  rev: z.int(),
  item: TokenView,
  /** Returned only once. The cluster stores only its digest. */
  token: z.string(),
});
export type TokenCreated = z.infer<typeof TokenCreated>;

/** `none`: the user has only the roles that projects bind. Responses show that as `isProjectMember`. */
const RoleOfUser = z.enum(
  [...UserRole.options, 'none'],
  'must be viewer, operator, deployer, admin or none; only API tokens can have the role metrics',
);

/** The groups of a local user, to which projects can bind roles. */
const Groups = z
  .array(
    z
      .string()
      .min(1)
      .max(256)
      .regex(/^\P{Cc}*$/u, 'must not contain control characters'),
  )
  .max(200);

export const accessEndpoints = {
  listRoles: endpoint({
    method: 'GET',
    path: '/roles',
    tag: 'access',
    summary: 'List roles and their permissions',
    access: 'signed-in',
    scope: 'account',
    response: z.object({ items: z.array(RoleView) }),
  }),
  listUsers: endpoint({
    method: 'GET',
    path: '/users',
    tag: 'access',
    summary: 'List users',
    access: 'user.read',
    scope: 'cluster',
    query: z.strictObject(listShape),
    response: page(UserView),
  }),
  createUser: endpoint({
    method: 'POST',
    path: '/users',
    tag: 'access',
    summary: 'Create a user. Without a password, the user sets one through a one-time link',
    access: 'user.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      name: UserName,
      role: RoleOfUser,
      groups: Groups.optional(),
      password: Password.optional(),
      locale: z.string().max(35).optional(),
    }),
    response: changed(UserView),
    example: { name: 'ada', role: 'deployer', password: 'correct horse battery' },
  }),
  getUser: endpoint({
    method: 'GET',
    path: '/users/:user',
    tag: 'access',
    summary: 'Get a user by ID or name',
    access: 'user.read',
    scope: 'cluster',
    params: z.strictObject({ user: Ref }),
    response: UserView,
  }),
  patchUser: endpoint({
    method: 'PATCH',
    path: '/users/:user',
    tag: 'access',
    summary:
      'Update the role or password of a user, or disable or enable the user. The last administrator cannot be demoted',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ user: Ref }),
    body: z.strictObject({
      role: RoleOfUser.optional(),
      groups: Groups.optional(),
      password: Password.optional(),
      disabled: z.boolean().optional(),
      locale: z.string().max(35).optional(),
    }),
    response: changed(UserView),
    example: { role: 'operator' },
  }),
  createPasswordLink: endpoint({
    method: 'POST',
    path: '/users/:user/password-link',
    tag: 'access',
    summary:
      'Create a one-time link for setting a password. It expires after 3 days and replaces any earlier link',
    access: 'user.write',
    scope: 'cluster',
    status: 201,
    params: z.strictObject({ user: Ref }),
    response: PasswordLinkView,
  }),
  endUserSessions: endpoint({
    method: 'DELETE',
    path: '/users/:user/sessions',
    tag: 'access',
    summary:
      'Revoke the sessions, API tokens and client certificates of a user, except the one that sends the request',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ user: Ref }),
    response: z.object({
      ...changed(UserView).shape,
      /** The names of the revoked CLI logins, API tokens and client certificates. */
      revokedTokens: z.array(z.string()).optional(),
      /** The token that sent the request, if it belongs to the user. */
      remainingTokens: z.array(TokenView).optional(),
    }),
  }),
  removeUser: endpoint({
    method: 'DELETE',
    path: '/users/:user',
    tag: 'access',
    summary: 'Remove a user and revoke their sessions and API tokens',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ user: Ref }),
    response: Removed,
  }),
  listTokens: endpoint({
    method: 'GET',
    path: '/tokens',
    tag: 'access',
    summary: 'List your API tokens. Administrators see all tokens',
    access: 'token.own',
    scope: 'account',
    query: z.strictObject(listShape),
    response: page(TokenView),
  }),
  createToken: endpoint({
    method: 'POST',
    path: '/tokens',
    tag: 'access',
    summary:
      'Create an API token, which is returned only once. Its role cannot exceed that of its owner. A token cannot create tokens',
    access: 'token.own',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      name: z.string().min(1).max(128),
      /** A built-in role. With a project, it can also be a custom role. */
      role: z.union([Role, RoleName]),
      /** Limits the token to this project. Otherwise its role applies to the cluster and the default project. */
      project: ProjectName.optional(),
      /** Limits the token to building, deploying and watching this stack. */
      stack: Ref.optional(),
      /** Days until the token expires. */
      days: z.int().min(1).max(366),
    }),
    response: TokenCreated,
    example: { name: 'ci', role: 'deployer', days: 90 },
  }),
  removeToken: endpoint({
    method: 'DELETE',
    path: '/tokens/:token',
    tag: 'access',
    summary: 'Revoke an API token on all managers. A token can revoke only itself',
    access: 'token.own',
    scope: 'account',
    params: z.strictObject({ token: Ref }),
    response: Removed,
  }),
};
