import { expect, test } from 'vitest';

import { PERMISSIONS, PROJECT_ROLES, ROLE_PERMISSIONS, holdsHostRight, roleHolds } from '@skep/contract';
import { HostPermission, Role } from '@skep/model';

import { messages } from '../../i18n/en.ts';
import { HOST_PERMISSIONS, ROLES, permissionsByResource, checkAccess } from './permissions.ts';

const roles = Role.options.map((role) => ({ role, permissions: [...ROLE_PERMISSIONS[role]] }));

test('roles and host permissions match the model, and every permission has a label', () => {
  expect([ROLES, HOST_PERMISSIONS]).toEqual([Role.options, HostPermission.options]);
  const actual = Object.entries(messages.roles.permissions).flatMap(([kind, verbs]) =>
    Object.keys(verbs).map((verb) => `${kind}.${verb}`),
  );
  expect(actual.toSorted()).toEqual([...PERMISSIONS, ...HostPermission.options].toSorted());
  expect([...permissionsByResource(roles).values()].flat().toSorted()).toEqual([...PERMISSIONS].toSorted());
});

test.each([[[]], [['host.paths' as const]]])(
  'agrees with the managers when deployers have %j',
  (deployerPermissions) => {
    for (const role of Role.options) {
      const actual = (deed: Parameters<typeof checkAccess>[1]) =>
        checkAccess({ role }, deed, { roles, deployerPermissions }).kind === 'allowed';
      for (const permission of PERMISSIONS) {
        expect(actual(permission), `${role} ${permission}`).toBe(roleHolds(role, permission));
      }
      for (const right of HostPermission.options) {
        const isHeld = roleHolds(role, 'service.write') && holdsHostRight(role, right, deployerPermissions);
        expect(actual(right), `${role} ${right}`).toBe(isHeld);
      }
    }
  },
);

test('a denial names the lowest sufficient role, and a disabled user has no access', () => {
  const rules = { roles, deployerPermissions: ['host.paths' as const] };
  expect(checkAccess({ role: 'viewer' }, 'service.operate', rules)).toEqual({
    kind: 'denied',
    needs: 'operator',
  });
  expect(checkAccess({ role: 'viewer' }, 'host.paths', rules)).toEqual({
    kind: 'denied',
    needs: 'deployer',
  });
  expect(checkAccess({ role: 'deployer' }, 'host.network', rules)).toEqual({
    kind: 'denied',
    needs: 'admin',
  });
  expect(checkAccess({ role: 'admin', disabled: true }, 'node.read', rules)).toEqual({ kind: 'disabled' });
});

const ada = { id: 'u1', role: 'viewer' as const, isProjectMember: true, groups: ['ops'] };

test.each([
  [ada, 'node.read', 'staging', 'allowed'],
  [ada, 'node.write', 'staging', 'denied'],
  [ada, 'service.read', 'staging', 'bound'],
  [ada, 'volume.read', 'staging', 'bound'],
  [ada, 'volume.read', 'default', 'deniedInProject'],
  [ada, 'host.paths', 'staging', 'deniedOnHost'],
  [{ ...ada, groups: [] }, 'service.write', 'staging', 'deniedInProject'],
  [{ ...ada, id: 'u2', groups: ['u1'] }, 'service.read', 'default', 'deniedInProject'],
  [{ ...ada, ssoError: 'removed' }, 'node.read', 'staging', 'suspended'],
  [{ role: 'deployer' as const }, 'service.write', 'default', 'allowed'],
  [{ role: 'deployer' as const }, 'service.read', 'staging', 'deniedInProject'],
  [{ role: 'deployer' as const }, 'host.paths', 'staging', 'deniedOnHost'],
  [{ role: 'admin' as const }, 'host.paths', 'staging', 'allowed'],
] as const)('checks %j for %s in project %s: %s', (user, permission, name, expected) => {
  const project = {
    name,
    roles: [...PROJECT_ROLES].map(([role, held]) => ({
      name: role,
      isBuiltIn: true,
      permissions: [...held],
    })),
    bindings: [
      { kind: 'user' as const, id: 'u1', name: 'ada', role: 'viewer' },
      { kind: 'group' as const, id: 'ops', name: 'ops', role: 'admin' },
    ],
  };
  const rules = { roles, deployerPermissions: [] };
  expect(checkAccess(user, permission, rules, project).kind).toBe(expected);
});
