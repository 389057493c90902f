import {
  NEVER_BOUND_IN_DEFAULT,
  PROJECT_READ_PERMISSIONS,
  PROJECT_ROLES,
  ROLE_PERMISSIONS,
  STACK_TOKEN_PERMISSIONS,
  isProjectPermission,
  permissionsOf,
  type Permission,
} from '@skep/contract';
import {
  DEFAULT_PROJECT,
  Role,
  isLoginToken,
  type ApiToken,
  type HostPermission,
  type RoleBinding,
  type User,
} from '@skep/model';
import { completeState, type ReadTx } from '@skep/store';

/** What a user or token may do, in one state of the cluster. */
export interface Grants {
  /** The role for the cluster's own objects. `admin` also has every permission in every project. */
  readonly clusterRole: Role;
  /** Whether the cluster role also applies to the default project, with the host permissions of deployers. */
  readonly hasDefaultRole: boolean;
  /** The only stack that a token can see and deploy. */
  readonly stack?: string | undefined;
  /** Returns the project permissions in a project. Without a role there, the list is empty. */
  readonly permissionsIn: (project: string) => readonly Permission[];
}

const ALL = PROJECT_ROLES.get('admin') ?? [];

export const ADMIN_GRANTS: Grants = { clusterRole: 'admin', hasDefaultRole: true, permissionsIn: () => ALL };

/** A token never has a higher role than its owner currently has. */
export function lesserRole(role: Role, ownerRole: Role | undefined): Role {
  const order = Role.options;
  return ownerRole !== undefined && order.indexOf(ownerRole) < order.indexOf(role) ? ownerRole : role;
}

/** Returns the host permissions granted to deployers. */
export function deployerPermissionsIn(tx: ReadTx): readonly HostPermission[] {
  return completeState(tx).cluster()?.deployerRights ?? [];
}

/** Returns the permissions of a built-in or custom role, or undefined if there is no such role. */
export function permissionsOfRole(tx: ReadTx, role: string): readonly Permission[] | undefined {
  const builtIn = PROJECT_ROLES.get(role);
  const custom =
    builtIn === undefined ? tx.cluster()?.customRoles?.find(({ name }) => name === role) : undefined;
  return custom === undefined
    ? builtIn
    : [...PROJECT_READ_PERMISSIONS, ...ALL.filter((permission) => custom.permissions.includes(permission))];
}

function boundPermissions(tx: ReadTx, project: string, role: string): readonly Permission[] {
  const permissions = permissionsOfRole(tx, role) ?? [];
  return project === DEFAULT_PROJECT
    ? permissions.filter((each) => !NEVER_BOUND_IN_DEFAULT.some((excluded) => excluded === each))
    : permissions;
}

function ofBindings(
  tx: ReadTx,
  project: string,
  applies: (binding: RoleBinding) => boolean,
): readonly Permission[] {
  let all: readonly Permission[] = [];
  for (const binding of tx.get('project', project)?.bindings ?? []) {
    if (applies(binding)) {
      all = union(all, boundPermissions(tx, project, binding.role));
    }
  }
  return all;
}

function ofClusterRole(tx: ReadTx, project: string, role: Role): Permission[] {
  return project === DEFAULT_PROJECT
    ? permissionsOf(role, deployerPermissionsIn(tx)).filter(isProjectPermission)
    : [];
}

const isBindingOf =
  ({ id, groups = [] }: User) =>
  ({ kind, subject }: RoleBinding): boolean =>
    (kind === 'user' && subject === id) || (kind === 'group' && groups.includes(subject));

function union(some: readonly Permission[], others: readonly Permission[]): readonly Permission[] {
  return some.length === 0 ? others : others.length === 0 ? some : [...new Set([...some, ...others])];
}

export function userGrants(tx: ReadTx, user: User): Grants {
  const hasDefaultRole = user.isProjectMember !== true;
  if (user.role === 'admin' && hasDefaultRole) {
    return ADMIN_GRANTS;
  }
  return {
    clusterRole: hasDefaultRole ? user.role : 'viewer',
    hasDefaultRole,
    permissionsIn: (project) =>
      union(
        hasDefaultRole ? ofClusterRole(tx, project, user.role) : [],
        ofBindings(tx, project, isBindingOf(user)),
      ),
  };
}

/** A token has at most the grants of its owner. A client certificate also has at most those of the token that requested it. */
export function tokenGrants(tx: ReadTx, token: ApiToken): Grants {
  const owner = tx.get('user', token.ownerId);
  const parent = tx.get('apiToken', token.certificate?.parentTokenId ?? '');
  const ownerGrants = owner === undefined ? ADMIN_GRANTS : userGrants(tx, owner);
  const ceiling = parent === undefined ? ownerGrants : tokenGrants(tx, parent);
  const clusterRole = lesserRole(token.role, ceiling.clusterRole);
  const { limit } = token;
  if (clusterRole === 'admin' && limit === undefined) {
    return ADMIN_GRANTS;
  }
  const isOfOwner =
    owner !== undefined && limit === undefined && isLoginToken(token) ? isBindingOf(owner) : () => false;
  const applies = (binding: RoleBinding): boolean =>
    (binding.kind === 'token' && binding.subject === token.id) || isOfOwner(binding);
  const ownPermissions = (project: string): readonly Permission[] => {
    const limited = limit?.project === project ? boundPermissions(tx, project, limit.role) : [];
    if (limit?.stack !== undefined) {
      return limited.filter((permission) => STACK_TOKEN_PERMISSIONS.includes(permission));
    }
    return union(
      limit === undefined ? ofClusterRole(tx, project, clusterRole) : limited,
      ofBindings(tx, project, applies),
    );
  };
  return {
    clusterRole,
    hasDefaultRole: limit === undefined && ceiling.hasDefaultRole,
    stack: limit?.stack ?? ceiling.stack,
    permissionsIn: (project) => {
      const allowed = ceiling.permissionsIn(project);
      const own = ownPermissions(project);
      return allowed === ALL ? own : own.filter((permission) => allowed.includes(permission));
    },
  };
}

/** Reduces grants to those of a deployer in one project, who has no host permissions. */
export function confinedGrants({ stack, permissionsIn }: Grants, project: string | undefined): Grants {
  const ofDeployer = PROJECT_ROLES.get('deployer') ?? [];
  return {
    clusterRole: 'viewer',
    hasDefaultRole: false,
    stack,
    permissionsIn: (each) =>
      each === project ? permissionsIn(each).filter((one) => ofDeployer.includes(one)) : [],
  };
}

/** Returns grants that compute the permissions in each project once. Use them only while the state is unchanged. */
export function cachedGrants(grants: Grants): Grants {
  const cache = new Map<string, readonly Permission[]>();
  const permissionsIn = (project: string): readonly Permission[] => {
    let permissions = cache.get(project);
    if (permissions === undefined) {
      permissions = grants.permissionsIn(project);
      cache.set(project, permissions);
    }
    return permissions;
  };
  return { ...grants, permissionsIn };
}

/** Returns all permissions of a caller who acts in a project: those in the project, and those for the cluster. */
export function effectivePermissions(tx: ReadTx, grants: Grants, project: string): readonly Permission[] {
  const ofRole = permissionsOf(grants.clusterRole, deployerPermissionsIn(tx));
  const ofCluster = ofRole.filter((each) => !isProjectPermission(each));
  const held = new Set([
    ...(grants.stack === undefined ? ofCluster : ofCluster.filter((each) => each === 'token.own')),
    ...grants.permissionsIn(project),
  ]);
  return union(ofRole, ROLE_PERMISSIONS.admin).filter((permission) => held.has(permission));
}

/** Returns the built-in role that is closest to the permissions in a project. Only a cluster administrator has `admin`. */
export function roleIn(grants: Grants, project: string): Role {
  if (grants.clusterRole === 'admin') {
    return 'admin';
  }
  const permissions = grants.permissionsIn(project);
  if (permissions.includes('service.write') || permissions.includes('stack.write')) {
    return 'deployer';
  }
  return permissions.includes('service.operate') ? 'operator' : lesserRole('viewer', grants.clusterRole);
}

/**
 * Returns the host permissions that a caller has as a deployer in a project. A binding never gives any.
 */
export function hostPermissionsIn(tx: ReadTx, grants: Grants, project: string): readonly HostPermission[] {
  const isByClusterRole =
    project === DEFAULT_PROJECT && grants.hasDefaultRole && roleIn(grants, project) === grants.clusterRole;
  return isByClusterRole ? deployerPermissionsIn(tx) : [];
}
