import { SwarmError, defined } from '@skep/kernel';
import { isLoginToken, type ApiToken, type Session, type User, type UserRole } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertVersion, type ControlEnv } from '../../core/commands/env.ts';
import { notFound, resolveUser } from '../../core/commands/resolve.ts';

export type CreateUserInput = Pick<
  User,
  'name' | 'role' | 'isProjectMember' | 'groups' | 'passwordHash' | 'locale'
>;

/** @throws SwarmError `name_conflict`. */
export function createUser(tx: WriteTx, input: CreateUserInput, env: ControlEnv): User {
  return tx.create('user', { id: env.newId(), ...input, ...enrollmentPeriodOf(tx, input) });
}

const ENROLLMENT_PERIOD_MS = 86_400_000;

/** A password that was just issued can set up a second factor from anywhere. An older one may have leaked. */
export function enrollmentPeriodOf(
  { nowMs }: WriteTx,
  { role }: Pick<User, 'role'>,
): Pick<User, 'mayEnrollUntilMs'> {
  return role === 'admin' ? { mayEnrollUntilMs: nowMs + ENROLLMENT_PERIOD_MS } : {};
}

export interface UpdateUserInput {
  /** ID or name. */
  readonly user: string;
  readonly role?: UserRole;
  /** Read only together with `role`. */
  readonly isProjectMember?: true;
  readonly groups?: string[];
  readonly passwordHash?: string;
  readonly disabled?: boolean;
  readonly locale?: string;
  readonly version?: number;
  /** The caller's token, which a password change does not revoke. */
  readonly keptTokenId?: string;
}

/**
 * Updates a user. Changing the password or role, or disabling the user, revokes their sessions. Changing the password
 * or disabling also revokes their password link. Changing the password also revokes their CLI tokens.
 * @throws SwarmError `failed_precondition` if no administrator would remain.
 */
export function updateUser(tx: WriteTx, input: UpdateUserInput): User {
  const user = resolveUser(tx, input.user);
  assertVersion(user, input.version);
  if (input.passwordHash !== undefined || input.role !== undefined || 'groups' in input) {
    assertLocalUser(user);
  }
  const { user: _ref, version: _version, keptTokenId, ...changes } = input;
  const { link: _link, ...withoutLink } = user;
  const revokesAccess = input.passwordHash !== undefined || input.disabled === true;
  const isProjectMember = (input.role === undefined ? user : input).isProjectMember;
  const next = defined<User>({ ...(revokesAccess ? withoutLink : user), ...changes, isProjectMember });

  assertNotLastAdmin(tx, user, next);
  const enrollment = input.passwordHash === undefined ? {} : enrollmentPeriodOf(tx, next);
  const updated = tx.update('user', { ...next, ...enrollment });
  if (revokesAccess || next.role !== user.role || next.disabled === true) {
    removeSessionsOf(tx, user.id);
  }
  if (input.passwordHash !== undefined) {
    removeCliTokensOf(tx, user.id, keptTokenId);
  }
  return updated;
}

/**
 * Sets a user's one-time password link, replacing any previous one.
 * @throws SwarmError `failed_precondition` if the user is disabled.
 */
export function setPasswordLink(tx: WriteTx, ref: string, link: NonNullable<User['link']>): User {
  const user = resolveUser(tx, ref);
  assertLocalUser(user);
  if (user.disabled === true) {
    throw new SwarmError('failed_precondition', `user ${user.name} is disabled; enable the user first`);
  }
  return tx.patch('user', user.id, { link });
}

/** Revokes a user's browser sessions and CLI tokens, except `keptId`. Returns the user. */
export function revokeSessions(tx: WriteTx, ref: string, keptId?: string): User {
  const user = resolveUser(tx, ref);
  removeSessionsOf(tx, user.id, keptId);
  removeCliTokensOf(tx, user.id, keptId);
  return user;
}

/**
 * Revokes everything that a thief of the password may have created: sessions, CLI logins, API tokens and client
 * certificates, except `keptId`. Returns the removed tokens and certificates.
 */
export function revokeCredentials(tx: WriteTx, userId: string, keptId?: string): ApiToken[] {
  removeSessionsOf(tx, userId, keptId);
  const tokens = tokensOwnedBy(tx, userId).filter(({ id }) => id !== keptId);
  tokens.forEach(({ id }) => tx.remove('apiToken', id));
  return tokens;
}

function removeCliTokensOf(tx: WriteTx, userId: string, keptId: string | undefined): void {
  for (const token of tx.list('apiToken')) {
    if (
      token.ownerId === userId &&
      token.id !== keptId &&
      token.certificate === undefined &&
      isLoginToken(token)
    ) {
      removeWithCertificates(tx, token.id);
    }
  }
}

/** Removes a user with its sessions and API tokens. @throws SwarmError `failed_precondition` for the last administrator. */
export function removeUser(tx: WriteTx, ref: string): User {
  const user = resolveUser(tx, ref);
  assertNotLastAdmin(tx, user, undefined);
  removeSessionsOf(tx, user.id);
  for (const token of tx.list('apiToken')) {
    if (token.ownerId === user.id) {
      tx.remove('apiToken', token.id);
    }
  }
  tx.remove('user', user.id, { version: user.version });
  return user;
}

function assertLocalUser({ name, sso }: User): void {
  if (sso !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `user ${name} uses single sign-on, so has no password and gets the role from groups; change them at the identity provider, or see "swarm sso set --role-mapping"`,
    );
  }
}

const isAdmin = (user: User | undefined): boolean =>
  user?.role === 'admin' && user.disabled !== true && user.sso?.suspension === undefined;

function assertNotLastAdmin(tx: ReadTx, before: User, after: User | undefined): void {
  if (!isAdmin(before) || isAdmin(after)) {
    return;
  }
  const others = tx.list('user').filter((user) => user.id !== before.id && isAdmin(user));
  // The identity provider can demote its users at any time, so they do not replace a local administrator.
  if (before.sso === undefined && others.length > 0 && others.every(({ sso }) => sso !== undefined)) {
    throw new SwarmError(
      'failed_precondition',
      `user ${before.name} is the last administrator who can sign in without the identity provider; give another local user the admin role first`,
    );
  }
  if (others.length === 0) {
    throw new SwarmError(
      'failed_precondition',
      `user ${before.name} is the last administrator; give another user the admin role first`,
    );
  }
}

/** Removes a user's browser sessions, except `keptId`. Returns how many it removed. */
export function removeSessionsOf(tx: WriteTx, userId: string, keptId?: string): number {
  const sessions = tx.list('session').filter(({ id, userId: owner }) => owner === userId && id !== keptId);
  sessions.forEach((session) => tx.remove('session', session.id));
  return sessions.length;
}

export interface CreateApiTokenInput extends Pick<
  ApiToken,
  'name' | 'role' | 'tokenSha256' | 'expiresAtMs' | 'certificate' | 'limit'
> {
  /** The user who creates the token. Absent on a manager host, where the token gets a unique placeholder owner. */
  readonly ownerId?: string;
}

/** Prefix of the placeholder owner of a token that belongs to no user. */
const LOCAL_OWNER = 'local';

/** Returns the name of a token's user, or `local` for a token without a user. */
export function ownerNameOf(tx: ReadTx, { ownerId }: ApiToken): string {
  return tx.get('user', ownerId)?.name ?? ownerId.split(':')[0] ?? '';
}

/** @throws SwarmError `name_conflict` if the owner has a token with that name, `invalid_argument` for a past expiry. */
export function createApiToken(tx: WriteTx, input: CreateApiTokenInput, env: ControlEnv): ApiToken {
  if (input.expiresAtMs <= tx.nowMs) {
    throw new SwarmError('invalid_argument', 'the expiry of the token must be in the future');
  }
  const id = env.newId();
  if (input.ownerId === undefined && tx.list('apiToken').some((token) => isLocalNamed(token, input.name))) {
    throw new SwarmError('name_conflict', `an API token named ${input.name} already exists`, {
      details: { kind: 'apiToken', name: input.name },
    });
  }
  return tx.create('apiToken', { ownerId: `${LOCAL_OWNER}:${id}`, ...input, id });
}

/** Client certificates count too, so that one log entry can remove a user with all credentials. */
const TOKENS_PER_OWNER_MAX = 100;

/** Returns the tokens and certificates of a user or, without `ownerId`, those that belong to no user. */
export function tokensOwnedBy(tx: ReadTx, ownerId: string | undefined): ApiToken[] {
  return tx
    .list('apiToken')
    .filter((token) =>
      ownerId === undefined ? tx.get('user', token.ownerId) === undefined : token.ownerId === ownerId,
    );
}

/** @throws SwarmError `resource_exhausted`. */
export function assertTokenCapacity(tx: ReadTx, ownerId: string | undefined): void {
  if (tokensOwnedBy(tx, ownerId).length >= TOKENS_PER_OWNER_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(TOKENS_PER_OWNER_MAX)} tokens per user is reached; remove a token or a client certificate first`,
    );
  }
}

function isLocalNamed({ ownerId, name }: ApiToken, requested: string): boolean {
  const isLocal = ownerId === LOCAL_OWNER || ownerId.startsWith(`${LOCAL_OWNER}:`);
  return isLocal && name.toLowerCase() === requested.toLowerCase();
}

/** @throws SwarmError `not_found`. */
export function removeApiToken(tx: WriteTx, id: string): ApiToken {
  const token = tx.get('apiToken', id);
  if (token === undefined) {
    throw notFound('apiToken', id);
  }
  removeWithCertificates(tx, id);
  return token;
}

/** Removes a token, and the client certificates that were requested with it. */
function removeWithCertificates(tx: WriteTx, id: string): void {
  tx.list('apiToken')
    .filter((token) => token.id === id || token.certificate?.parentTokenId === id)
    .forEach((token) => tx.remove('apiToken', token.id));
}

export type CreateSessionInput = Pick<
  Session,
  'userId' | 'cookieSha256' | 'expiresAtMs' | 'endsAtMs' | 'from'
>;

/** The oldest sessions are evicted first. */
const SESSIONS_PER_USER_MAX = 50;

/** Creates a browser session, records the sign-in time, and removes the user's expired and excess sessions. */
export function createSession(tx: WriteTx, input: CreateSessionInput, env: ControlEnv): Session {
  const sessions = tx
    .list('session')
    .filter((session) => session.userId === input.userId)
    .sort((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1));
  const expired = sessions.filter((session) => isSessionExpired(session, tx.nowMs));
  const live = sessions.filter((session) => !isSessionExpired(session, tx.nowMs));
  const surplus = live.slice(0, Math.max(0, live.length - SESSIONS_PER_USER_MAX + 1));
  [...expired, ...surplus].forEach((session) => tx.remove('session', session.id));
  if (tx.get('user', input.userId) !== undefined) {
    tx.patch('user', input.userId, { signedInAtMs: tx.nowMs });
  }
  return tx.create('session', { id: env.newId(), ...input });
}

/** Whether a session has passed its sliding or absolute expiry. */
export function isSessionExpired(session: Session, nowMs: number): boolean {
  return nowMs >= session.expiresAtMs || nowMs >= session.endsAtMs;
}

/** Extends a session's sliding expiry. Returns false if the session does not exist. */
export function extendSession(tx: WriteTx, id: string, expiresAtMs: number): boolean {
  const session = tx.get('session', id);
  if (session === undefined) {
    return false;
  }
  tx.patch('session', id, { expiresAtMs: Math.min(expiresAtMs, session.endsAtMs) });
  return true;
}

/** Returns false if the session does not exist. */
export function removeSession(tx: WriteTx, id: string): boolean {
  return tx.remove('session', id);
}

/** Removes up to 100 expired sessions. Returns how many it removed. */
export function removeExpiredSessions(tx: WriteTx): number {
  const sessions = tx.list('session').filter((session) => isSessionExpired(session, tx.nowMs));
  const expired = sessions.slice(0, 100);
  expired.forEach((session) => tx.remove('session', session.id));
  return expired.length;
}

/** An expired token stays listed for this long, so that its owner can see why it stopped working. */
const EXPIRED_TOKEN_RETENTION_MS = 30 * 86_400_000;

/**
 * Removes an owner's expired tokens before a new one is created: those past their retention, the one with the same name,
 * and all of them at the limit. A periodic sweep would delete every token of the cluster while the clock is wrong.
 */
export function removeExpiredTokens(tx: WriteTx, ownerId: string | undefined, newName: string): void {
  const tokens = tokensOwnedBy(tx, ownerId);
  const isBlocking = ({ name }: ApiToken): boolean =>
    tokens.length >= TOKENS_PER_OWNER_MAX || name.toLowerCase() === newName.toLowerCase();
  tokens
    .filter((token) => tx.nowMs - token.expiresAtMs >= (isBlocking(token) ? 0 : EXPIRED_TOKEN_RETENTION_MS))
    .slice(0, TOKENS_PER_OWNER_MAX)
    .forEach(({ id }) => tx.remove('apiToken', id));
}
