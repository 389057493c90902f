import type { CUSTOM_ROLE_PERMISSIONS, ProjectRoleView } from '@skep/contract';

/** The permissions that a custom role can add. The type keeps this copy equal to the list in the contract. */
export const ROLE_PERMISSIONS: typeof CUSTOM_ROLE_PERMISSIONS = [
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
];

/** Returns the permissions of a role, without those that every role has. */
export function addedPermissions(role: ProjectRoleView | undefined): (typeof ROLE_PERMISSIONS)[number][] {
  return ROLE_PERMISSIONS.filter((permission) => role?.permissions.includes(permission) === true);
}
