import type {
  ClusterRow,
  NEVER_BOUND_IN_DEFAULT,
  Permission,
  ProjectRoleView,
  ResponseOf,
  RoleBindingView,
  RoleView,
  UserView,
} from '@skep/contract';
import { DEFAULT_PROJECT } from '@skep/model/project-names';

export type Role = RoleView['role'];
export type UserRole = UserView['role'];
export type HostPermission = ClusterRow['deployerPermissions'][number];
/** An API permission, or a permission for a service to access its host. */
export type AnyPermission = Permission | HostPermission;

export const USER_ROLES: readonly UserRole[] = ['viewer', 'operator', 'deployer', 'admin'];
export const ROLES: readonly Role[] = ['metrics', ...USER_ROLES];
export const HOST_PERMISSIONS: readonly HostPermission[] = ['host.paths', 'host.privileges', 'host.network'];

export interface AccessRules {
  readonly roles: ResponseOf<'listRoles'>['items'];
  readonly deployerPermissions: ClusterRow['deployerPermissions'];
}

export interface ProjectRules {
  readonly name: string;
  readonly roles: readonly ProjectRoleView[];
  readonly bindings: readonly RoleBindingView[];
}

export interface CheckedUser extends Pick<UserView, 'disabled' | 'ssoError'> {
  readonly groups?: readonly string[] | undefined;
  readonly id?: string;
  readonly role: Role;
  readonly isProjectMember?: boolean | undefined;
}

/** Result of an access check. A denial names the lowest sufficient role. */
export type AccessDecision =
  | { readonly kind: 'allowed' | 'disabled' | 'suspended' | 'deniedInProject' | 'deniedOnHost' }
  | { readonly kind: 'bound'; readonly binding: RoleBindingView }
  | { readonly kind: 'denied'; readonly needs: Role };

function isHostPermission(permission: AnyPermission): permission is HostPermission {
  return HOST_PERMISSIONS.includes(permission as HostPermission);
}

export function hasPermission(
  role: Role,
  permission: AnyPermission,
  { roles, deployerPermissions }: AccessRules,
): boolean {
  if (!isHostPermission(permission)) {
    return roles.find((each) => each.role === role)?.permissions.includes(permission) ?? false;
  }
  return role === 'admin' || (role === 'deployer' && deployerPermissions.includes(permission));
}

/** The type keeps this copy equal to the list in the contract. */
const UNBOUND_IN_DEFAULT: typeof NEVER_BOUND_IN_DEFAULT = ['volume.read', 'volume.write', 'audit.read'];

function grantingBinding(
  { id, groups = [] }: CheckedUser,
  permission: AnyPermission,
  { name, roles, bindings }: ProjectRules,
): RoleBindingView | undefined {
  if (name === DEFAULT_PROJECT && UNBOUND_IN_DEFAULT.some((each) => each === permission)) {
    return undefined;
  }
  return bindings
    .filter(
      (each) =>
        (each.kind === 'user' && each.id === id) || (each.kind === 'group' && groups.includes(each.id)),
    )
    .find(({ role }) => roles.find((each) => each.name === role)?.permissions.includes(permission) === true);
}

/** Whether a permission is held per project. The role `admin` of a project has all of them. */
function isPerProject(permission: AnyPermission, roles: readonly ProjectRoleView[]): boolean {
  return roles.find(({ name }) => name === 'admin')?.permissions.includes(permission) === true;
}

export function checkAccess(
  user: CheckedUser,
  permission: AnyPermission,
  rules: AccessRules,
  project: ProjectRules = { name: DEFAULT_PROJECT, roles: [], bindings: [] },
): AccessDecision {
  if (user.disabled === true) {
    return { kind: 'disabled' };
  }
  if (user.ssoError !== undefined) {
    return { kind: 'suspended' };
  }
  const isBindable = isPerProject(permission, project.roles);
  const isMember = user.isProjectMember === true;
  const isOutsideRole =
    (isBindable || isHostPermission(permission)) &&
    (isMember || (project.name !== DEFAULT_PROJECT && user.role !== 'admin'));
  if (!isOutsideRole && hasPermission(user.role, permission, rules)) {
    return { kind: 'allowed' };
  }
  const binding = isBindable ? grantingBinding(user, permission, project) : undefined;
  if (binding !== undefined) {
    return { kind: 'bound', binding };
  }
  if (isOutsideRole) {
    return { kind: isBindable ? 'deniedInProject' : 'deniedOnHost' };
  }
  return { kind: 'denied', needs: ROLES.find((role) => hasPermission(role, permission, rules)) ?? 'admin' };
}

/** Groups permissions by resource in table order, so `node.read` and `node.write` are adjacent. */
export function permissionsByResource(
  roles: AccessRules['roles'],
): ReadonlyMap<string, readonly Permission[]> {
  const all = roles.find(({ role }) => role === 'admin')?.permissions ?? [];
  return Map.groupBy(all, (permission) => permission.replace(/\..*/, ''));
}
