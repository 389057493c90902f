import type { ClusterView, Permission, ResponseOf, RoleView, UserView } from '@skep/contract';

export type Role = RoleView['role'];
export type UserRole = UserView['role'];
export type HostPermission = NonNullable<ClusterView['deployerPermissions']>[number];
/** An API permission, or a permission for a service to access its host. */
export type AnyPermission = Permission | HostPermission;

export const USER_ROLES: readonly UserRole[] = ['viewer', 'operator', 'deployer', 'admin'];
export const ROLES: readonly Role[] = ['metrics', ...USER_ROLES];
export const HOST_PERMISSIONS: readonly HostPermission[] = ['host.paths', 'host.privileges', 'host.network'];

export interface AccessRules {
  readonly roles: ResponseOf<'listRoles'>['items'];
  /** Absent in clusters that predate host permissions. */
  readonly deployerPermissions: ClusterView['deployerPermissions'];
}

/** Result of an access check. A denial names the lowest sufficient role. */
export type AccessDecision =
  | { readonly kind: 'disabled' }
  | { readonly kind: 'allowed' }
  | { readonly kind: 'denied'; readonly needs: Role };

/** Returns the host permissions of deployers. They hold all of them while the setting is absent. */
export function grantedHostPermissions(
  granted: AccessRules['deployerPermissions'],
): readonly HostPermission[] {
  return granted ?? HOST_PERMISSIONS;
}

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
  return (
    role === 'admin' ||
    (role === 'deployer' && grantedHostPermissions(deployerPermissions).includes(permission))
  );
}

export function checkAccess(
  user: { readonly role: Role; readonly disabled?: boolean | undefined },
  permission: AnyPermission,
  rules: AccessRules,
): AccessDecision {
  if (user.disabled === true) {
    return { kind: 'disabled' };
  }
  return hasPermission(user.role, permission, rules)
    ? { kind: 'allowed' }
    : { kind: 'denied', needs: ROLES.find((role) => hasPermission(role, permission, rules)) ?? 'admin' };
}

/** Groups permissions by resource in table order, so `node.read` and `node.write` are adjacent. */
export function permissionsByResource(
  roles: AccessRules['roles'],
): ReadonlyMap<string, readonly Permission[]> {
  const all = roles.find(({ role }) => role === 'admin')?.permissions ?? [];
  return Map.groupBy(all, (permission) => permission.replace(/\..*/, ''));
}
