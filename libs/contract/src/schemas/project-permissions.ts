import { PERMISSIONS, ROLE_PERMISSIONS, type Permission } from './permission.ts';

/** The request header that selects a project, or `*` for all that the caller may read. So does the query parameter `project`. */
export const PROJECT_HEADER = 'x-skep-project';

/** Every role in a project has these permissions, so that its users can see the objects that they act on. */
export const PROJECT_READ_PERMISSIONS = [
  'service.read',
  'task.read',
  'network.read',
  'secret.read',
  'config.read',
  'stack.read',
  'event.read',
] as const satisfies readonly Permission[];

/** The permissions that a custom role can add. */
export const CUSTOM_ROLE_PERMISSIONS = [
  'task.logs',
  'task.exec',
  'service.operate',
  'service.write',
  'service.run',
  'network.write',
  'secret.write',
  'config.write',
  'stack.write',
  'image.build',
  'volume.read',
  'volume.write',
  'audit.read',
  'project.write',
] as const satisfies readonly Permission[];

/** No binding gives these in the default project, where they also cover the hosts' volumes and the cluster's audit entries. */
export const NEVER_BOUND_IN_DEFAULT = [
  'volume.read',
  'volume.write',
  'audit.read',
] as const satisfies readonly Permission[];

const PROJECT_PERMISSIONS: ReadonlySet<string> = new Set([
  ...PROJECT_READ_PERMISSIONS,
  ...CUSTOM_ROLE_PERMISSIONS,
]);

/** Whether a permission is held per project. The others come from the cluster role. */
export function isProjectPermission(access: string): boolean {
  return PROJECT_PERMISSIONS.has(access);
}

/** The built-in roles that a project can bind, with their permissions there. */
export const PROJECT_ROLES: ReadonlyMap<string, readonly Permission[]> = new Map([
  ['viewer', ROLE_PERMISSIONS.viewer.filter(isProjectPermission)],
  ['operator', ROLE_PERMISSIONS.operator.filter(isProjectPermission)],
  ['deployer', ROLE_PERMISSIONS.deployer.filter(isProjectPermission)],
  ['admin', PERMISSIONS.filter(isProjectPermission)],
]);

/** The permissions of a token for one stack. Managers further limit it to the endpoints that build, deploy and watch. */
export const STACK_TOKEN_PERMISSIONS: readonly Permission[] = [
  ...PROJECT_READ_PERMISSIONS,
  'task.logs',
  'stack.write',
  'image.build',
];
