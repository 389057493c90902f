import { z } from 'zod';

import { UserName } from '@skep/model';

import { NoContent, endpoint } from '../schemas/endpoint.ts';
import { authenticationShape } from '../schemas/second-factor.ts';
import { MeView } from '../schemas/views.ts';

export const PASSWORD_LENGTH_MIN = 12;

export const Password = z
  .string()
  .min(PASSWORD_LENGTH_MIN, `password must be at least ${String(PASSWORD_LENGTH_MIN)} characters long`)
  .max(1024);

export const BootstrapView = z.strictObject({
  /** `setup`: no administrator exists yet. The one-time link creates the first. */
  state: z.enum(['setup', 'ready']),
  build: z.string(),
  clusterName: z.string(),
  nodeName: z.string(),
  /** The name of the identity provider, if single sign-on is configured. */
  ssoName: z.string().optional(),
  /** Present while this manager has no leader, which prevents a sign-in. */
  isFrozen: z.boolean().optional(),
});
export type BootstrapView = z.infer<typeof BootstrapView>;

export const SetupTokenView = z.strictObject({
  token: z.string(),
  /** The console URL, with the token in the fragment. */
  url: z.string(),
  expiresAtMs: z.int(),
});
export type SetupTokenView = z.infer<typeof SetupTokenView>;

export const sessionEndpoints = {
  getBootstrap: endpoint({
    method: 'GET',
    path: '/bootstrap',
    tag: 'bootstrap',
    summary: 'Check whether the cluster has an administrator',
    access: 'public',
    scope: 'account',
    response: BootstrapView,
  }),
  setUp: endpoint({
    method: 'POST',
    path: '/bootstrap/setup',
    tag: 'bootstrap',
    summary: 'Create the first administrator with the one-time setup token, and sign in',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      token: z.string().min(1).max(200),
      username: UserName,
      password: Password,
      locale: z.string().max(35).optional(),
    }),
    response: MeView,
    example: { token: 'SKEPSET-...', username: 'admin', password: 'correct horse battery' },
  }),
  createSetupToken: endpoint({
    method: 'POST',
    path: '/bootstrap/setup-token',
    tag: 'bootstrap',
    summary: 'Create a one-time setup link. It expires after 30 minutes and replaces any earlier link',
    access: 'setup.write',
    scope: 'cluster',
    status: 201,
    response: SetupTokenView,
  }),
  signIn: endpoint({
    method: 'POST',
    path: '/session',
    tag: 'session',
    summary:
      'Sign in with a username, a password, and a second factor if the user has one. Sets the session cookie',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({ username: z.string().min(1).max(64), ...authenticationShape }),
    response: MeView,
    example: { username: 'admin', password: 'correct horse battery' },
  }),
  choosePassword: endpoint({
    method: 'POST',
    path: '/session/password-link',
    tag: 'session',
    summary: 'Set a password with a one-time link, and sign in unless the user needs a second factor',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      token: z.string().min(1).max(200),
      password: Password,
      locale: z.string().max(35).optional(),
    }),
    response: MeView,
    example: { token: 'SKEPPWD-...', password: 'correct horse battery' },
  }),
  signOut: endpoint({
    method: 'DELETE',
    path: '/session',
    tag: 'session',
    summary: 'Sign out and revoke the session on all managers',
    access: 'signed-in',
    scope: 'account',
    status: 204,
    response: NoContent,
  }),
  getMe: endpoint({
    method: 'GET',
    path: '/me',
    tag: 'session',
    summary: 'Get the identity and permissions of the caller',
    access: 'signed-in',
    scope: 'account',
    response: MeView,
  }),
  extendSession: endpoint({
    method: 'POST',
    path: '/session/extend',
    tag: 'session',
    summary: 'Extend the session to 12 hours from now, up to 7 days after sign-in',
    access: 'signed-in',
    scope: 'account',
    response: MeView,
  }),
  updateMe: endpoint({
    method: 'PATCH',
    path: '/me',
    tag: 'session',
    summary: 'Change your language or password. A new password revokes your other sessions',
    access: 'signed-in',
    scope: 'account',
    body: z.strictObject({
      locale: z.string().max(35).optional(),
      password: z.strictObject({ current: z.string().min(1).max(1024), new: Password }).optional(),
    }),
    response: MeView,
    example: { locale: 'fr' },
  }),
};
