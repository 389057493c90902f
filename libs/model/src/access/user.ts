import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { SecondFactorState } from './second-factor.ts';
import { SsoAccount } from './sso-account.ts';

/**
 * The RBAC roles. A viewer reads. An operator also restarts, scales and drains. A deployer also deploys and writes
 * secrets. An admin has all permissions.
 */
export const Role = z.enum(['metrics', 'viewer', 'operator', 'deployer', 'admin']);
export type Role = z.infer<typeof Role>;

/** The roles of users. `metrics` is for API tokens only. */
export const UserRole = Role.exclude(
  ['metrics'],
  'must be viewer, operator, deployer or admin; only API tokens can have the role metrics',
);
export type UserRole = z.infer<typeof UserRole>;

export const UserName = z
  .string()
  .min(1)
  .max(64)
  .regex(
    /^[a-z0-9][a-z0-9._-]*$/,
    'must contain only lowercase letters, digits, . _ - and start with a letter or digit',
  );

export const User = z.strictObject({
  ...objectMetaShape,
  name: UserName,
  /** The role in the default project and for cluster objects. `admin` applies to all projects. */
  role: UserRole,
  /** The user has only the roles that projects bind, and can view the cluster's own objects. `role` is `viewer`. */
  isProjectMember: z.literal(true).optional(),
  /** The groups to which projects can bind roles. */
  groups: z.array(z.string()).optional(),
  /** Set for a user of the identity provider, which decides about `role`, `isProjectMember` and `groups`. */
  sso: SsoAccount.optional(),
  /** Argon2id in PHC string form. */
  passwordHash: z.string(),
  secondFactor: SecondFactorState.optional(),
  /** Until this time, an administrator can set up a first second factor from a public address. */
  mayEnrollUntilMs: z.int().optional(),
  disabled: z.boolean().optional(),
  locale: z.string().optional(),
  /** The time of the last sign-in. */
  signedInAtMs: z.int().optional(),
  /** A one-time link for setting the password: the SHA-256 of its token, and its expiry. */
  link: z.strictObject({ tokenSha256: z.string(), expiresAtMs: z.int() }).optional(),
});
export type User = z.infer<typeof User>;

/** A token for automation. Only the SHA-256 of its secret is stored. */
export const ApiToken = z.strictObject({
  ...objectMetaShape,
  name: z.string().min(1).max(128),
  role: Role,
  ownerId: z.string(),
  tokenSha256: z.string(),
  expiresAtMs: z.int(),
  /** Set if the token has `limit.role` in one project instead of `role`, optionally only to deploy one stack. */
  limit: z.strictObject({ project: z.string(), role: z.string(), stack: z.string().optional() }).optional(),
  /**
   * Set if the credential is a client certificate for the Docker API. Its `tokenSha256` has a prefix, so no manager of any
   * version accepts the certificate as a bearer token. It is valid only while the token that requested it exists.
   */
  certificate: z.strictObject({ caSha256: z.string(), parentTokenId: z.string().optional() }).optional(),
});
export type ApiToken = z.infer<typeof ApiToken>;

/** A browser session. It is replicated, so it is valid on every manager. Only the SHA-256 of the cookie is stored. */
export const Session = z.strictObject({
  ...objectMetaShape,
  userId: z.string(),
  cookieSha256: z.string(),
  /** The sliding expiry, extended at most once a minute. */
  expiresAtMs: z.int(),
  /** The absolute expiry. */
  endsAtMs: z.int(),
  from: z.string(),
});
export type Session = z.infer<typeof Session>;

/** Every version of `swarm login` starts the name of its token with this prefix. */
export const LOGIN_TOKEN_PREFIX = 'cli on ';

/** Reports whether a token represents a CLI session, which ends together with the browser sessions of its owner. */
export function isLoginToken({ name }: Pick<ApiToken, 'name'>): boolean {
  return name.startsWith(LOGIN_TOKEN_PREFIX);
}
