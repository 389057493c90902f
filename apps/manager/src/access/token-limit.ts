import {
  PROJECT_ROLES,
  ROLE_PERMISSIONS,
  STACK_TOKEN_PERMISSIONS,
  roleHolds,
  type Permission,
} from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import { DEFAULT_PROJECT, ObjectName, Role, isLoginToken, type ApiToken } from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { findProject } from '@skep/orchestrator/core/commands/find-project';
import { nameInProject } from '@skep/orchestrator/features/references/project-names';
import type { ReadTx } from '@skep/store';

import { grantsOf } from './authorization.ts';
import { permissionsOfRole } from './grants.ts';
import type { Principal } from './principal.ts';
import { unknownProject } from './request-scope.ts';

/** Returns the permissions of a role that a project can bind. @throws SwarmError `invalid_argument`. */
export function requireRole(tx: ReadTx, role: string): readonly Permission[] {
  const permissions = permissionsOfRole(tx, role);
  if (permissions === undefined) {
    const names = [...PROJECT_ROLES.keys(), ...(tx.cluster()?.customRoles ?? []).map(({ name }) => name)];
    throw invalidField('role', `unknown role ${role}; use one of ${names.join(', ')}`);
  }
  return permissions;
}

interface TokenRequest {
  readonly name: string;
  readonly role: string;
  readonly project?: string | undefined;
  readonly stack?: string | undefined;
}

function escalation(held: string, { role, project }: TokenRequest, what: string): SwarmError {
  const place = project === undefined ? '' : ` in project ${project}`;
  return new SwarmError('permission_denied', `${held} cannot create a ${what} with the role ${role}${place}`);
}

/**
 * Returns the role and limit of a new token or client certificate.
 * @throws SwarmError `permission_denied` if it would have a permission that its creator lacks.
 */
export function tokenAccessOf(
  tx: ReadTx,
  principal: Principal,
  request: TokenRequest,
  what: 'token' | 'certificate',
): Pick<ApiToken, 'role' | 'limit'> {
  const grants = grantsOf(tx, principal);
  const { role, stack, project = stack === undefined ? undefined : DEFAULT_PROJECT } = request;
  if (project === undefined) {
    const parsed = Role.safeParse(role);
    if (!parsed.success) {
      throw invalidField(
        'role',
        `must be one of ${Role.options.join(', ')}; a custom role also needs a project`,
      );
    }
    if (ROLE_PERMISSIONS[parsed.data].some((permission) => !roleHolds(grants.clusterRole, permission))) {
      throw escalation(`the role ${grants.clusterRole}`, request, what);
    }
    if (!grants.hasDefaultRole && parsed.data !== 'metrics' && !isLoginToken(request)) {
      throw invalidField(
        'project',
        `${principal.name} has roles only in projects; specify the project of the ${what}`,
      );
    }
    return { role: parsed.data };
  }
  const held = grants.permissionsIn(project);
  if (held.length === 0 || findProject(tx, project) === undefined) {
    throw unknownProject(grants, project);
  }
  const wanted = requireRole(tx, role).filter(
    (each) => stack === undefined || STACK_TOKEN_PERMISSIONS.includes(each),
  );
  if (wanted.some((permission) => !held.includes(permission))) {
    throw escalation(principal.name, { ...request, project }, what);
  }
  if (stack !== undefined && !ObjectName.safeParse(stack).success) {
    throw invalidField('stack', `${stack} is not a valid stack name`);
  }
  return {
    role: 'viewer',
    limit: defined({ project, role, stack: stack && nameInProject(tx, project, stack) }),
  };
}
