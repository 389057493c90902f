import { z } from 'zod';

import { Role, UserName, UserRole } from '@skep/model';

import { endpoint } from '../endpoint.ts';
import { Ref, Removed, changed, listShape, page } from '../query.ts';
import { PasswordLinkView, RoleView, TokenView, UserView } from '../views.ts';
import { Password } from './session.ts';

export const TokenCreated = z.object({
  rev: z.int(),
  item: TokenView,
  /** The token itself: shown once, stored only as a digest. */
  token: z.string(),
});
export type TokenCreated = z.infer<typeof TokenCreated>;

export const accessEndpoints = {
  listRoles: endpoint({
    method: 'GET',
    path: '/roles',
    tag: 'access',
    summary: 'What each role may do, the least first',
    access: 'signed-in',
    response: z.object({ items: z.array(RoleView) }),
  }),
  listUsers: endpoint({
    method: 'GET',
    path: '/users',
    tag: 'access',
    summary: 'Users and their roles',
    access: 'user.read',
    query: z.strictObject(listShape),
    response: page(UserView),
  }),
  createUser: endpoint({
    method: 'POST',
    path: '/users',
    tag: 'access',
    summary: 'Create a user; without a password they choose one by a one-time link',
    access: 'user.write',
    status: 201,
    body: z.strictObject({
      name: UserName,
      role: UserRole,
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
    summary: 'One user, by id or name',
    access: 'user.read',
    params: z.strictObject({ user: Ref }),
    response: UserView,
  }),
  patchUser: endpoint({
    method: 'PATCH',
    path: '/users/:user',
    tag: 'access',
    summary: 'Change role or password, disable or enable; the last administrator cannot lose the role',
    access: 'user.write',
    params: z.strictObject({ user: Ref }),
    body: z.strictObject({
      role: UserRole.optional(),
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
    summary: 'Make a one-time link by which a user chooses a password (3 days); the one before it ends',
    access: 'user.write',
    status: 201,
    params: z.strictObject({ user: Ref }),
    response: PasswordLinkView,
  }),
  endUserSessions: endpoint({
    method: 'DELETE',
    path: '/users/:user/sessions',
    tag: 'access',
    summary: 'End the browser sessions and CLI logins of a user, except that of the caller',
    access: 'user.write',
    params: z.strictObject({ user: Ref }),
    response: z.object({
      ...changed(UserView).shape,
      /** The tokens of the user that still work. Absent from managers before 0.3.0, which end no CLI logins. */
      remainingTokens: z.array(TokenView).optional(),
    }),
  }),
  removeUser: endpoint({
    method: 'DELETE',
    path: '/users/:user',
    tag: 'access',
    summary: 'Remove a user with their sessions and tokens',
    access: 'user.write',
    params: z.strictObject({ user: Ref }),
    response: Removed,
  }),
  listTokens: endpoint({
    method: 'GET',
    path: '/tokens',
    tag: 'access',
    summary: 'API tokens: the own ones; an administrator sees all',
    access: 'token.own',
    query: z.strictObject(listShape),
    response: page(TokenView),
  }),
  createToken: endpoint({
    method: 'POST',
    path: '/tokens',
    tag: 'access',
    summary:
      'Create an API token; it is shown once. Its role is at most that of its owner; a token cannot make tokens',
    access: 'token.own',
    status: 201,
    body: z.strictObject({
      name: z.string().min(1).max(128),
      role: Role,
      /** Days until it ends, 1 to 366. */
      days: z.int().min(1).max(366),
    }),
    response: TokenCreated,
    example: { name: 'ci', role: 'deployer', days: 90 },
  }),
  removeToken: endpoint({
    method: 'DELETE',
    path: '/tokens/:token',
    tag: 'access',
    summary: 'Remove a token: it no longer works on any manager. A token can remove only itself',
    access: 'token.own',
    params: z.strictObject({ token: Ref }),
    response: Removed,
  }),
};
