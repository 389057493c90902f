import type { ClusterView, Permission, ResponseOf, RoleView, UserView } from '@skep/contract';

export type Role = RoleView['role'];
export type UserRole = UserView['role'];
export type HostRight = NonNullable<ClusterView['deployerPermissions']>[number];
/** What somebody may want to do: use the API, or let a service reach into the hosts. */
export type Deed = Permission | HostRight;

export const USER_ROLES: readonly UserRole[] = ['viewer', 'operator', 'deployer', 'admin'];
export const ROLES: readonly Role[] = ['metrics', ...USER_ROLES];
export const HOST_RIGHTS: readonly HostRight[] = ['host.paths', 'host.privileges', 'host.network'];

export interface Rules {
  readonly roles: ResponseOf<'listRoles'>['items'];
  /** Absent in clusters from before there were such rights. */
  readonly deployerPermissions: ClusterView['deployerPermissions'];
}

/** Whether somebody may do something, and by which role, or which one it takes. */
export type Verdict =
  | { readonly kind: 'disabled' }
  | { readonly kind: 'allowed' }
  | { readonly kind: 'refused'; readonly needs: Role };

/** What deployers hold: where nobody has ever chosen, all of them. */
export function givenRights(rights: Rules['deployerPermissions']): readonly HostRight[] {
  return rights ?? HOST_RIGHTS;
}

function isHostRight(deed: Deed): deed is HostRight {
  return HOST_RIGHTS.includes(deed as HostRight);
}

/** Whether a role has a right. */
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

/** Permissions of one kind together, in the order of the table: `node.read` and `node.write` are both about nodes. */
export function byKind(roles: Rules['roles']): ReadonlyMap<string, readonly Permission[]> {
  const all = roles.find(({ role }) => role === 'admin')?.permissions ?? [];
  return Map.groupBy(all, (permission) => permission.replace(/\..*/, ''));
}
