import type { z } from 'zod';

import type { HostPermission, Role } from '@skep/model';

/** Every permission that an endpoint or WebSocket can require, as `<kind>.<verb>`. */
export const PERMISSIONS = [
  'cluster.read',
  'cluster.write',
  'joinToken.read',
  'joinToken.rotate',
  'cluster.backup',
  'unlockKey.read',
  'unlockKey.rotate',
  'node.read',
  'node.operate',
  'node.write',
  'service.read',
  'service.operate',
  'service.write',
  /** Run one-off tasks, which can read the secrets and volumes of their service. */
  'service.run',
  /** Start and cancel a rebalance. */
  'service.rebalance',
  'task.read',
  'task.logs',
  'task.exec',
  /** The next six cover containers, images and volumes on the hosts. Listing them requires `node.read`. */
  'container.logs',
  'container.exec',
  'container.write',
  'image.write',
  'volume.read',
  'volume.write',
  /** Run builds and upload images through a manager, read their logs and cancel them. */
  'image.build',
  'network.read',
  'network.write',
  'secret.read',
  'secret.write',
  'config.read',
  'config.write',
  'stack.read',
  'stack.write',
  'event.read',
  'audit.read',
  'token.own',
  'token.all',
  'user.read',
  'user.write',
  'setup.write',
  'metrics.read',
  /** Bind roles in a project, and share its objects. */
  'project.write',
] as const;

export type Permission = (typeof PERMISSIONS)[number];

/** What an endpoint requires: a permission, authentication only, or nothing. */
export type Access = Permission | 'signed-in' | 'public';

/**
 * Where the permission of an endpoint is checked, and what the request sees.
 * - `project`: in the project of the object in the path, or else in the selected project. It sees only that project.
 * - `cluster`: in the caller's cluster role. It sees the projects that the caller may read.
 * - `account`: like `cluster`, for the caller's own account and for public endpoints.
 */
export type Scope = 'project' | 'cluster' | 'account';

const METRICS: readonly Permission[] = ['metrics.read'];

const VIEWER: readonly Permission[] = [
  ...METRICS,
  'cluster.read',
  'node.read',
  'service.read',
  'task.read',
  'task.logs',
  'network.read',
  'secret.read',
  'config.read',
  'stack.read',
  'event.read',
  'token.own',
];

const OPERATOR: readonly Permission[] = [...VIEWER, 'service.operate', 'service.rebalance', 'node.operate'];

const DEPLOYER: readonly Permission[] = [
  ...OPERATOR,
  'service.write',
  'service.run',
  'task.exec',
  'image.build',
  'network.write',
  'secret.write',
  'config.write',
  'stack.write',
];

/**
 * The permissions of each role, which include those of the previous one. `secret.read` covers only names and labels.
 */
export const ROLE_PERMISSIONS: Readonly<Record<z.infer<typeof Role>, readonly Permission[]>> = {
  metrics: METRICS,
  viewer: VIEWER,
  operator: OPERATOR,
  deployer: DEPLOYER,
  admin: PERMISSIONS,
};

/**
 * The permissions that each host permission implies for deployers. They add no power, because a service that mounts a
 * volume's directory or runs as root on the host can do the same.
 */
const IMPLIED_PERMISSIONS: Readonly<Record<HostPermission, readonly Permission[]>> = {
  'host.paths': ['volume.read', 'volume.write'],
  'host.privileges': ['container.logs', 'container.exec', 'container.write', 'image.write'],
  'host.network': [],
};

/** Returns the permissions of a role, including those that the deployers' host permissions imply. */
export function permissionsOf(
  role: z.infer<typeof Role>,
  deployerPermissions: readonly HostPermission[] = [],
): readonly Permission[] {
  const implied =
    role === 'deployer'
      ? deployerPermissions.flatMap((hostPermission) => IMPLIED_PERMISSIONS[hostPermission])
      : [];
  return [...ROLE_PERMISSIONS[role], ...implied];
}

/** Returns the host permission that would grant `permission` to deployers. */
export function rightThatGives(permission: Permission): HostPermission | undefined {
  const hostPermissions = Object.keys(IMPLIED_PERMISSIONS) as HostPermission[];
  return hostPermissions.find((hostPermission) => IMPLIED_PERMISSIONS[hostPermission].includes(permission));
}

/** Whether a role has a permission. */
export function roleHolds(
  role: z.infer<typeof Role>,
  permission: Permission,
  deployerPermissions?: readonly HostPermission[],
): boolean {
  return permissionsOf(role, deployerPermissions).includes(permission);
}

/** Whether a role may give a service this kind of host access. */
export function holdsHostRight(
  role: z.infer<typeof Role>,
  right: HostPermission,
  deployerPermissions: readonly HostPermission[],
): boolean {
  return role === 'admin' || (role === 'deployer' && deployerPermissions.includes(right));
}

/** Replaces a sensitive value in responses to viewers and operators; see `maskSensitiveValues` of the cluster. */
export const MASKED_VALUE = '<skep:masked>';
