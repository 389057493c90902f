import { rightThatGives, roleHolds, type Access } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { Role, type HostPermission, type User } from '@skep/model';
import { isSessionExpired } from '@skep/orchestrator/control/access';
import { isCurrentCertificate } from '@skep/orchestrator/control/docker-listener';
import { isLoginAwaitingEnrollment, mustEnroll } from '@skep/orchestrator/control/second-factor';
import { ssoAccessError } from '@skep/orchestrator/control/sso-users';
import type { ReadTx } from '@skep/store';

import type { Principal } from './principal.ts';

export const CERTIFICATE_REVOKED =
  'the client certificate was revoked; get a new one with "swarm docker context" or "swarm docker cert create"';

const ENROLLMENT_REQUIRED = 'the cluster requires a second factor; sign in again to set one up';

/** The current role of an authenticated principal, or the reason why its access has ended. */
export type AccessStatus = { readonly role: Role } | { readonly ended: string };

/**
 * Re-evaluates a principal: a session can expire, a token can be removed and a role can change after a request has
 * arrived.
 */
export function accessStatusOf(tx: ReadTx, principal: Principal, nowMs: number): AccessStatus {
  const ended = ssoAccessError(tx, tx.get('user', principal.userId ?? ''), nowMs);
  if (ended !== undefined) {
    return { ended };
  }
  switch (principal.kind) {
    case 'local':
      return { role: principal.role };
    case 'token':
      return tokenStatus(tx, principal, nowMs);
    case 'user':
      return sessionStatus(tx, principal, nowMs);
    case 'duty':
      return userStatus(tx.get('user', principal.userId ?? ''), principal.name);
  }
}

function tokenStatus(tx: ReadTx, { tokenId, name }: Principal, nowMs: number): AccessStatus {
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
  if (isLoginAwaitingEnrollment(tx, token)) {
    return { ended: ENROLLMENT_REQUIRED };
  }
  const owner = tx.get('user', token.ownerId);
  if (owner?.disabled === true) {
    return { ended: `the owner of the ${title} is disabled` };
  }
  return { role: lesserRole(token.role, owner?.role) };
}

function sessionStatus(tx: ReadTx, { sessionId, userId }: Principal, nowMs: number): AccessStatus {
  const session = tx.get('session', sessionId ?? '');
  const user = tx.get('user', userId ?? '');
  if (session === undefined || user === undefined || isSessionExpired(session, nowMs)) {
    return { ended: 'the session has expired or was revoked; sign in again' };
  }
  if (mustEnroll(tx, user)) {
    return { ended: ENROLLMENT_REQUIRED };
  }
  return userStatus(user, user.name);
}

function userStatus(user: User | undefined, name: string): AccessStatus {
  if (user === undefined) {
    return { ended: `the account "${name}" was removed` };
  }
  return user.disabled === true ? { ended: `the account "${name}" is disabled` } : { role: user.role };
}

/** A token never has a higher role than its owner currently has. */
export function lesserRole(role: Role, ownerRole: Role | undefined): Role {
  const order = Role.options;
  return ownerRole !== undefined && order.indexOf(ownerRole) < order.indexOf(role) ? ownerRole : role;
}

/**
 * Returns the principal with its current role.
 * @throws SwarmError `unauthenticated` if its access has ended, `permission_denied` if the role lacks `access`.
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
  const current = { ...principal, role: status.role };
  assertAccess(current, request.access, deployerPermissionsIn(tx));
  return current;
}

/**
 * Returns the host permissions granted to deployers. A cluster that predates the setting grants none of the features
 * added since.
 */
export function deployerPermissionsIn(tx: ReadTx): readonly HostPermission[] {
  return tx.cluster()?.deployerRights ?? [];
}

/** @throws SwarmError `unauthenticated` or `permission_denied`, naming what is missing. */
export function assertAccess(
  principal: Principal | undefined,
  access: Access,
  deployerPermissions: readonly HostPermission[] = [],
): asserts principal is Principal {
  if (principal === undefined) {
    throw new SwarmError(
      'unauthenticated',
      'sign in, or send an API token as "Authorization: Bearer <token>"',
    );
  }
  if (
    access !== 'signed-in' &&
    access !== 'public' &&
    !roleHolds(principal.role, access, deployerPermissions)
  ) {
    const permission = principal.role === 'deployer' ? rightThatGives(access) : undefined;
    const permissions = [...deployerPermissions, permission].join();
    const remedy =
      permission === undefined
        ? ''
        : `; an administrator can grant it to deployers: swarm update --deployer-permissions ${permissions}`;
    throw new SwarmError(
      'permission_denied',
      `${principal.name} has the role ${principal.role}, which lacks the permission ${access}${remedy}`,
      { details: { permission: access, role: principal.role } },
    );
  }
}
