import type { ClusterView, Permission, ResponseOf, RoleView, UserView } from '@skep/contract';

export type Role = RoleView['role'];
export type UserRole = UserView['role'];
export type HostRight = NonNullable<ClusterView['deployerPermissions']>[number];
/** An API permission, or a permission for a service to access its host. */
export type Deed = Permission | HostRight;

export const USER_ROLES: readonly UserRole[] = ['viewer', 'operator', 'deployer', 'admin'];
export const ROLES: readonly Role[] = ['metrics', ...USER_ROLES];
export const HOST_RIGHTS: readonly HostRight[] = ['host.paths', 'host.privileges', 'host.network'];

export interface Rules {
  readonly roles: ResponseOf<'listRoles'>['items'];
  /** Absent in clusters that predate host permissions. */
  readonly deployerPermissions: ClusterView['deployerPermissions'];
}

/** Result of an access check. A denial names the lowest sufficient role. */
export type Verdict =
  | { readonly kind: 'disabled' }
  | { readonly kind: 'allowed' }
  | { readonly kind: 'refused'; readonly needs: Role };

/** Returns the host permissions of deployers. They hold all of them while the setting is absent. */
export function givenRights(rights: Rules['deployerPermissions']): readonly HostRight[] {
  return rights ?? HOST_RIGHTS;
}

function isHostRight(deed: Deed): deed is HostRight {
  return HOST_RIGHTS.includes(deed as HostRight);
}

export function holds(role: Role, deed: Deed, { roles, deployerPermissions }: Rules): boolean {
  if (!isHostRight(deed)) {
    return roles.find((each) => each.role === role)?.permissions.includes(deed) ?? false;
  }
  return role === 'admin' || (role === 'deployer' && givenRights(deployerPermissions).includes(deed));
}

export function mayDo(
  person: { readonly role: Role; readonly disabled?: boolean | undefined },
  deed: Deed,
  rules: Rules,
): Verdict {
  if (person.disabled === true) {
    return { kind: 'disabled' };
  }
  return holds(person.role, deed, rules)
    ? { kind: 'allowed' }
    : { kind: 'refused', needs: ROLES.find((role) => holds(role, deed, rules)) ?? 'admin' };
}

/** Groups permissions by resource in table order, so `node.read` and `node.write` are adjacent. */
export function byKind(roles: Rules['roles']): ReadonlyMap<string, readonly Permission[]> {
  const all = roles.find(({ role }) => role === 'admin')?.permissions ?? [];
  return Map.groupBy(all, (permission) => permission.replace(/\..*/, ''));
}
