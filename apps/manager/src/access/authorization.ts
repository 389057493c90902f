import { isProjectPermission, rightThatGives, type Access, type Permission } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import { DEFAULT_PROJECT, type HostPermission, type User } from '@skep/model';
import { isPublicAddress } from '@skep/model/node-addresses';
import { isSessionExpired } from '@skep/orchestrator/admin/access/access';
import { isCurrentCertificate } from '@skep/orchestrator/admin/access/docker-listener';
import { isLoginAwaitingEnrollment, mustEnroll } from '@skep/orchestrator/admin/access/second-factor';
import { ssoAccessError } from '@skep/orchestrator/admin/access/sso-users';
import type { ReadTx } from '@skep/store';

import {
  ADMIN_GRANTS,
  confinedGrants,
  deployerPermissionsIn,
  effectivePermissions,
  hostPermissionsIn,
  roleIn,
  tokenGrants,
  userGrants,
  type Grants,
} from './grants.ts';
import type { Principal } from './principal.ts';

export const CERTIFICATE_REVOKED =
  'the client certificate was revoked; get a new one with "swarm docker context" or "swarm docker cert create"';

const ENROLLMENT_REQUIRED = 'the cluster requires a second factor; sign in again to set one up';

/** The current grants of an authenticated principal, or the reason why its access has ended. */
export type AccessStatus = { readonly grants: Grants } | { readonly ended: string };

/**
 * Re-evaluates a principal: a session can expire, a token can be removed and a role can change after a request has
 * arrived.
 */
export function accessStatusOf(tx: ReadTx, principal: Principal, nowMs: number): AccessStatus {
  const status = unconfinedStatusOf(tx, principal, nowMs);
  return principal.isConfined === true && 'grants' in status
    ? { grants: confinedGrants(status.grants, principal.project) }
    : status;
}

function unconfinedStatusOf(tx: ReadTx, principal: Principal, nowMs: number): AccessStatus {
  const ended = ssoAccessError(tx, tx.get('user', principal.userId ?? ''), nowMs);
  if (ended !== undefined) {
    return { ended };
  }
  switch (principal.kind) {
    case 'local':
      return { grants: ADMIN_GRANTS };
    case 'token':
      return tokenStatus(tx, principal, nowMs);
    case 'user':
      return sessionStatus(tx, principal, nowMs);
    case 'duty':
      return userStatus(tx, tx.get('user', principal.userId ?? ''), principal.name);
  }
}

function tokenStatus(tx: ReadTx, { tokenId, name, from }: Principal, nowMs: number): AccessStatus {
  const token = tx.get('apiToken', tokenId ?? '');
  if (token === undefined) {
    return { ended: 'invalid API token; it may have been removed' };
  }
  const isCertificate = token.certificate !== undefined;
  if (isCertificate && !isCurrentCertificate(tx, token)) {
    return { ended: CERTIFICATE_REVOKED };
  }
  const title = isCertificate ? `client certificate "${token.name}"` : `API token "${name}"`;
  if (token.expiresAtMs <= nowMs) {
    return { ended: `the ${title} has expired` };
  }
  if (isLoginAwaitingEnrollment(tx, token, isPublicAddress(from))) {
    return { ended: ENROLLMENT_REQUIRED };
  }
  const owner = tx.get('user', token.ownerId);
  if (owner?.disabled === true) {
    return { ended: `the owner of the ${title} is disabled` };
  }
  return { grants: tokenGrants(tx, token) };
}

function sessionStatus(tx: ReadTx, { sessionId, userId, from }: Principal, nowMs: number): AccessStatus {
  const session = tx.get('session', sessionId ?? '');
  const user = tx.get('user', userId ?? '');
  if (session === undefined || user === undefined || isSessionExpired(session, nowMs)) {
    return { ended: 'the session has expired or was revoked; sign in again' };
  }
  if (mustEnroll(tx, user, isPublicAddress(from))) {
    return { ended: ENROLLMENT_REQUIRED };
  }
  return userStatus(tx, user, user.name);
}

function userStatus(tx: ReadTx, user: User | undefined, name: string): AccessStatus {
  if (user === undefined) {
    return { ended: `the account "${name}" was removed` };
  }
  return user.disabled === true
    ? { ended: `the account "${name}" is disabled` }
    : { grants: userGrants(tx, user) };
}

/**
 * Checks the credential of a request that may come from the internet, although the principal's address is private.
 * @throws SwarmError `unauthenticated` for a session or CLI login that only an administrator's password has opened.
 */
export function assertValidOnInternet(tx: ReadTx, { userId, tokenId }: Principal): void {
  const [user, token] = [tx.get('user', userId ?? ''), tx.get('apiToken', tokenId ?? '')];
  const lacksFactor =
    token === undefined
      ? user !== undefined && mustEnroll(tx, user, true)
      : isLoginAwaitingEnrollment(tx, token, true);
  if (lacksFactor) {
    throw new SwarmError('unauthenticated', ENROLLMENT_REQUIRED);
  }
}

/** A time at which nothing has expired, for checks after the one that has admitted the principal. */
export const IGNORE_EXPIRY = 0;

const NO_GRANTS: Grants = { clusterRole: 'metrics', hasDefaultRole: false, permissionsIn: () => [] };

/** Returns the grants of a principal that {@link authorize} has admitted. It does not check the expiry again. */
export function grantsOf(tx: ReadTx, principal: Principal): Grants {
  const status = accessStatusOf(tx, principal, IGNORE_EXPIRY);
  return 'grants' in status ? status.grants : NO_GRANTS;
}

/** Returns the principal as it acts in a project. */
export function inProject(principal: Principal, project: string): Principal {
  return defined({ ...principal, project: project === DEFAULT_PROJECT ? undefined : project });
}

/** Returns the permissions of a principal for the cluster and in its project. */
export function permissionsOfPrincipal(tx: ReadTx, principal: Principal): readonly Permission[] {
  return effectivePermissions(tx, grantsOf(tx, principal), principal.project ?? DEFAULT_PROJECT);
}

/** Returns the host permissions that a principal has as a deployer. See {@link hostPermissionsIn}. */
export function hostPermissionsOf(tx: ReadTx, principal: Principal): readonly HostPermission[] {
  return hostPermissionsIn(tx, grantsOf(tx, principal), principal.project ?? DEFAULT_PROJECT);
}

/**
 * Returns the principal with its current role. A permission of projects is checked in the principal's project.
 * @throws SwarmError `unauthenticated` if its access has ended, `permission_denied` if it lacks `access`.
 */
export function authorize(
  tx: ReadTx,
  principal: Principal,
  request: { readonly access: Access; readonly nowMs: number },
): Principal {
  const status = accessStatusOf(tx, principal, request.nowMs);
  if ('ended' in status) {
    throw new SwarmError('unauthenticated', status.ended);
  }
  const { grants } = status;
  const { access } = request;
  const project = principal.project ?? DEFAULT_PROJECT;
  const current = {
    ...principal,
    role: isProjectPermission(access) ? roleIn(grants, project) : grants.clusterRole,
  };
  if (
    access !== 'signed-in' &&
    access !== 'public' &&
    !effectivePermissions(tx, grants, project).includes(access)
  ) {
    throw denial(tx, current, grants, access);
  }
  return current;
}

/** Checks a further permission of a request that {@link authorize} has admitted. @throws SwarmError `permission_denied`. */
export function assertPermission(tx: ReadTx, principal: Principal, permission: Permission): void {
  authorize(tx, principal, { access: permission, nowMs: IGNORE_EXPIRY });
}

/** @throws SwarmError `unauthenticated`. */
export function assertSignedIn(principal: Principal | undefined): asserts principal is Principal {
  if (principal === undefined) {
    throw new SwarmError(
      'unauthenticated',
      'sign in, or send an API token as "Authorization: Bearer <token>"',
    );
  }
}

function denial(
  tx: ReadTx,
  { name, role, project = DEFAULT_PROJECT }: Principal,
  grants: Grants,
  permission: Permission,
): SwarmError {
  const error = (message: string): SwarmError =>
    new SwarmError('permission_denied', message, { details: { permission, role } });
  if (grants.stack !== undefined) {
    return error(
      `${name} is limited to deploying stack ${grants.stack}, and lacks the permission ${permission}`,
    );
  }
  if (!isProjectPermission(permission) && !grants.hasDefaultRole) {
    return error(
      `${name} has roles only in projects, and lacks the permission ${permission} for the cluster`,
    );
  }
  if (isProjectPermission(permission) && (project !== DEFAULT_PROJECT || !grants.hasDefaultRole)) {
    return error(
      grants.permissionsIn(project).length === 0
        ? `${name} has no role in project ${project}; select one of your projects with --project, or list them with "swarm project ls"`
        : `${name} lacks the permission ${permission} in project ${project}; ask an administrator of the project for another role`,
    );
  }
  const hostPermission = role === 'deployer' ? rightThatGives(permission) : undefined;
  const remedy =
    hostPermission === undefined
      ? ''
      : `; an administrator can grant it to deployers: swarm update --deployer-permissions ${[...deployerPermissionsIn(tx), hostPermission].join()}`;
  return error(`${name} has the role ${role}, which lacks the permission ${permission}${remedy}`);
}
