import { SwarmError, defined, formatDurationMs, isDeepEqual, isWithinLast } from '@skep/kernel';
import { UserRole, type SsoAccount, type SsoSettings, type User } from '@skep/model';
import { completeState, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { removeSessionsOf, revokeSessions } from './access.ts';
import { requireSso } from './sso-settings.ts';

/** Sign-ins create no more users than this. */
const USERS_MAX = 10_000;
/** Below the limit of a user name, so that a suffix fits. */
const NAME_CHARS_MAX = 56;

/** What the provider states about an account. */
export interface SsoIdentity extends Pick<SsoAccount, 'issuer' | 'subject' | 'email' | 'domain'> {
  /** The suggested name of a new user. */
  readonly username: string;
  readonly groups: readonly string[];
  /** Why the groups cannot be used. An incomplete list must not decide about access. */
  readonly groupsError?: string;
}

export type SsoUser = User & { readonly sso: SsoAccount };

export function isSsoUser(user: User | undefined): user is SsoUser {
  return user?.sso !== undefined;
}

/** Returns why a user of the provider has no access now. It needs no leader, so the grace period also ends without one. */
export function ssoAccessError(tx: ReadTx, user: User | undefined, nowMs: number): string | undefined {
  if (!isSsoUser(user)) {
    return undefined;
  }
  const settings = tx.cluster()?.sso;
  const { issuer, suspension, verifiedAtMs, encryptedRefreshToken } = user.sso;
  if (settings?.issuer !== issuer) {
    return `the identity provider of "${user.name}" is no longer configured`;
  }
  if (suspension !== undefined) {
    return `the account "${user.name}" is suspended until its next sign-in: ${suspension}`;
  }
  // The removal of the last binding applies before the leader suspends the user.
  const denial = user.isProjectMember === true ? denialOfUser(tx, user) : undefined;
  if (denial !== undefined) {
    return `the account "${user.name}" has no access: ${denial}`;
  }
  // Without a refresh token, only a sign-in verifies the user. The grace period is for outages.
  const validityMs = encryptedRefreshToken === undefined ? settings.checkIntervalMs : settings.gracePeriodMs;
  const cause = encryptedRefreshToken === undefined ? ', because it issued no refresh token' : '';
  return nowMs < verifiedAtMs + validityMs
    ? undefined
    : `the identity provider has not confirmed the account "${user.name}" for ${formatDurationMs(validityMs)}${cause}; sign in again`;
}

/** Counts the users who got no refresh token at a sign-in within the grace period. */
export function countUnverifiableUsers(tx: ReadTx, nowMs: number): number {
  const settings = tx.cluster()?.sso;
  return tx
    .list('user')
    .filter(isSsoUser)
    .filter(
      ({ sso, disabled }) =>
        sso.issuer === settings?.issuer &&
        disabled !== true &&
        (sso.suspension ?? sso.encryptedRefreshToken) === undefined &&
        isWithinLast(settings.gracePeriodMs, sso.verifiedAtMs, nowMs),
    ).length;
}

/**
 * Returns why an account is not admitted. Anyone may be able to register at the provider, so an account needs an allowed
 * group, a mapped role or a role binding.
 */
function denialOf(
  tx: ReadTx,
  account: Pick<SsoIdentity, 'issuer' | 'domain' | 'groups' | 'groupsError'>,
  userId?: string,
): string | undefined {
  const { issuer, domain, groups, groupsError } = account;
  const settings = tx.cluster()?.sso;
  if (settings?.issuer !== issuer) {
    return 'the identity provider is no longer configured';
  }
  const { allowedDomains, allowedGroups, roleMappings } = settings;
  if (allowedDomains.length > 0 && !allowedDomains.includes(domain ?? '')) {
    return domain === undefined
      ? 'the provider reports no verified domain for the account'
      : `the domain ${domain} is not allowed`;
  }
  if (groupsError !== undefined) {
    return groupsError;
  }
  const memberships = new Set(groups);
  if (allowedGroups.length > 0) {
    const isAllowed = allowedGroups.some((group) => memberships.has(group));
    return isAllowed ? undefined : 'the account is in none of the allowed groups';
  }
  return roleMappings.some(({ group }) => memberships.has(group)) || hasBinding(tx, memberships, userId)
    ? undefined
    : 'the account has no allowed group, mapped role or role in a project; ask an administrator for one';
}

function denialOfUser(tx: ReadTx, { id, sso, groups = [] }: SsoUser): string | undefined {
  return denialOf(tx, { ...sso, groups }, id);
}

function hasBinding(tx: ReadTx, groups: ReadonlySet<string>, userId: string | undefined): boolean {
  return completeState(tx)
    .list('project')
    .some(({ bindings = [] }) =>
      bindings.some(({ kind, subject }) =>
        kind === 'group' ? groups.has(subject) : kind === 'user' && subject === userId,
      ),
    );
}

function roleFieldsOf(
  settings: SsoSettings | undefined,
  groups: readonly string[],
): Pick<User, 'role' | 'isProjectMember'> {
  const mapped = settings?.roleMappings.filter(({ group }) => groups.includes(group)) ?? [];
  const role = UserRole.options.findLast((each) => mapped.some((mapping) => mapping.role === each));
  return role === undefined ? { role: 'viewer', isProjectMember: true } : { role };
}

/** A user before and after a change. */
export interface SsoUserChange {
  readonly before: SsoUser | undefined;
  readonly after: SsoUser;
}

/** Returns the user as the current settings and role bindings define it. */
export function withSsoPolicy(tx: ReadTx, user: SsoUser): SsoUser {
  const { isProjectMember: _isProjectMember, ...rest } = user;
  const denial = denialOfUser(tx, user);
  return denial === undefined
    ? { ...rest, ...roleFieldsOf(tx.cluster()?.sso, user.groups ?? []) }
    : suspended(user, denial);
}

/** Returns the user without access. Only a new sign-in ends a suspension. */
export function suspended(user: SsoUser, reason: string): SsoUser {
  const { encryptedRefreshToken: _token, ...account } = user.sso;
  return { ...user, sso: { suspension: reason, ...account } };
}

/** An identity that the provider has just confirmed. */
export interface Confirmation {
  readonly identity: SsoIdentity;
  readonly verifiedAtMs: number;
  /** Replaces the stored token. */
  readonly encryptedRefreshToken: string | undefined;
}

export function confirmed(tx: ReadTx, user: User, confirmation: Confirmation): SsoUser {
  const { identity, verifiedAtMs, encryptedRefreshToken = user.sso?.encryptedRefreshToken } = confirmation;
  const { issuer, subject, email, domain, groups, groupsError } = identity;
  const sso = defined<SsoAccount>({ issuer, subject, email, domain, verifiedAtMs, encryptedRefreshToken });
  const next = { ...user, groups: [...groups], sso };
  return groupsError === undefined ? withSsoPolicy(tx, next) : suspended(next, groupsError);
}

/**
 * Stores a change that the provider or the settings caused. A suspension revokes sessions and CLI logins, and a new
 * role revokes sessions. The last administrator is not exempt: root on a manager can create another.
 */
export function storeSsoUser(tx: WriteTx, before: SsoUser, after: SsoUser): SsoUserChange {
  if (!isDeepEqual(before, after)) {
    tx.update('user', after);
  }
  if (after.sso.suspension !== undefined) {
    revokeSessions(tx, after.id);
  } else if (after.role !== before.role || after.isProjectMember !== before.isProjectMember) {
    removeSessionsOf(tx, after.id);
  }
  return { before, after };
}

export function findSsoUser(tx: ReadTx, { issuer, subject }: SsoIdentity): SsoUser | undefined {
  return tx
    .list('user')
    .filter(isSsoUser)
    .find(({ sso }) => sso.issuer === issuer && sso.subject === subject);
}

/**
 * Records a sign-in at the provider, and creates the user at the first one. An existing user whom the settings no longer
 * admit is returned suspended.
 * @param input `passwordHash` is that of a random password, so that managers of every version reject all passwords.
 * @throws SwarmError `permission_denied` for a disabled user, or a new one who is not admitted.
 */
export function signInSsoUser(
  tx: WriteTx,
  input: Confirmation & { readonly passwordHash: string },
  env: ControlEnv,
): SsoUserChange {
  requireSso(tx);
  const { identity, passwordHash } = input;
  const existing = findSsoUser(tx, identity);
  if (existing?.disabled === true) {
    throw new SwarmError('permission_denied', `the account "${existing.name}" is disabled`);
  }
  if (existing !== undefined) {
    return storeSsoUser(tx, existing, confirmed(tx, existing, input));
  }
  const denial = denialOf(tx, identity);
  if (denial !== undefined) {
    throw new SwarmError('permission_denied', denial);
  }
  if (tx.count('user') >= USERS_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(USERS_MAX)} users is reached; an administrator must remove unused accounts`,
    );
  }
  const name = freeName(tx, identity.username);
  const user = tx.create('user', { id: env.newId(), name, role: 'viewer', passwordHash });
  const after = confirmed(tx, user, input);
  tx.update('user', after);
  return { before: undefined, after };
}

/** Derives a valid user name that no other account has. An email address loses its domain. */
function freeName(tx: ReadTx, suggested: string): string {
  const cleaned = suggested
    .replace(/@.*/s, '')
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^a-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, NAME_CHARS_MAX);
  const base = cleaned === '' ? 'user' : cleaned;
  let name = base;
  // Commands accept an ID in place of a name.
  for (let suffix = 2; (tx.byName('user', name) ?? tx.get('user', name)) !== undefined; suffix += 1) {
    name = `${base}-${String(suffix)}`;
  }
  return name;
}
