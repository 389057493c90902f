import type { z } from 'zod';

import type { HostRequirement, HostPermission, Role } from '@skep/model';

/** Every right that an endpoint or a socket can ask for, as `<kind>.<verb>`. */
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
  'task.read',
  'task.logs',
  'task.exec',
  /** The six are about what is on the hosts beside tasks. Reading the lists is `node.read`. */
  'container.logs',
  'container.exec',
  'container.write',
  'image.write',
  'volume.read',
  'volume.write',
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
] as const;

export type Permission = (typeof PERMISSIONS)[number];

/**
 * The permissions of version 0.1.0, whose client rejects a response with any other name in `MeView.permissions`. This
 * list never grows.
 */
export const BASE_PERMISSIONS: readonly Permission[] = [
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
  'task.read',
  'task.logs',
  'task.exec',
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
];

/** What an endpoint asks for: a permission, only a sign-in, or nothing. */
export type Access = Permission | 'signed-in' | 'public';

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

const OPERATOR: readonly Permission[] = [...VIEWER, 'service.operate', 'node.operate'];

const DEPLOYER: readonly Permission[] = [
  ...OPERATOR,
  'service.write',
  'task.exec',
  'network.write',
  'secret.write',
  'config.write',
  'stack.write',
];

/** The one table of roles: each holds what the one before it holds. Reading a secret means its name and labels. */
export const ROLE_PERMISSIONS: Readonly<Record<z.infer<typeof Role>, readonly Permission[]>> = {
  metrics: METRICS,
  viewer: VIEWER,
  operator: OPERATOR,
  deployer: DEPLOYER,
  admin: PERMISSIONS,
};

/**
 * What deployers hold besides, where the cluster gives them a right on its hosts: no more than they can do with it anyway,
 * by a service that mounts the folder of a volume, or that is root on the host.
 */
const GIVEN_WITH: Readonly<Record<HostPermission, readonly Permission[]>> = {
  'host.paths': ['volume.read', 'volume.write'],
  'host.privileges': ['container.logs', 'container.exec', 'container.write', 'image.write'],
  'host.network': [],
};

/** Everything that `role` holds where the cluster gives deployers `deployerRights`. */
export function permissionsOf(
  role: z.infer<typeof Role>,
  deployerRights: readonly HostPermission[] = [],
): readonly Permission[] {
  const given = role === 'deployer' ? deployerRights.flatMap((right) => GIVEN_WITH[right]) : [];
  return [...ROLE_PERMISSIONS[role], ...given];
}

/** The right that would give deployers a permission which they do not hold by their role. */
export function rightThatGives(permission: Permission): HostPermission | undefined {
  const rights = Object.keys(GIVEN_WITH) as HostPermission[];
  return rights.find((right) => GIVEN_WITH[right].includes(permission));
}

/** Whether `role` holds `permission`. */
export function roleHolds(
  role: z.infer<typeof Role>,
  permission: Permission,
  deployerRights?: readonly HostPermission[],
): boolean {
  return permissionsOf(role, deployerRights).includes(permission);
}

/**
 * Whether `role` may give services what `need` names, where the cluster gives deployers `deployerRights`. A cluster from
 * before there were such rights has none: there everybody who may change services may do what they could until then.
 */
export function holdsHostRight(
  role: z.infer<typeof Role>,
  need: HostRequirement,
  deployerRights: readonly HostPermission[] | undefined,
): boolean {
  if (role === 'admin') {
    return true;
  }
  return deployerRights === undefined
    ? need.isNew !== true
    : role === 'deployer' && deployerRights.includes(need.right);
}

/** Replaces a sensitive value in responses to viewers and operators; see `maskSensitiveValues` of the cluster. */
export const MASKED_VALUE = '<skep:masked>';
