import { expect, test } from 'vitest';

import { PERMISSIONS, ROLE_PERMISSIONS, holdsHostRight, roleHolds } from '@skep/contract';
import { HostPermission, Role } from '@skep/model';

import { messages } from '../../i18n/en.ts';
import {
  HOST_PERMISSIONS,
  ROLES,
  permissionsByResource,
  grantedHostPermissions,
  checkAccess,
} from './permissions.ts';

const roles = Role.options.map((role) => ({ role, permissions: [...ROLE_PERMISSIONS[role]] }));

test('roles and host permissions match the model, and every permission has a label', () => {
  expect([ROLES, HOST_PERMISSIONS]).toEqual([Role.options, HostPermission.options]);
  const actual = Object.entries(messages.roles.permissions).flatMap(([kind, verbs]) =>
    Object.keys(verbs).map((verb) => `${kind}.${verb}`),
  );
  expect(actual.toSorted()).toEqual([...PERMISSIONS, ...HostPermission.options].toSorted());
  expect([...permissionsByResource(roles).values()].flat().toSorted()).toEqual([...PERMISSIONS].toSorted());
});

test.each([[undefined], [[]], [['host.paths' as const]]])(
  'agrees with the managers when deployers have %j',
  (deployerPermissions) => {
    for (const role of Role.options) {
      const actual = (deed: Parameters<typeof checkAccess>[1]) =>
        checkAccess({ role }, deed, { roles, deployerPermissions }).kind === 'allowed';
      for (const permission of PERMISSIONS) {
        expect(actual(permission), `${role} ${permission}`).toBe(roleHolds(role, permission));
      }
      for (const right of HostPermission.options) {
        const isHeld =
          roleHolds(role, 'service.write') &&
          holdsHostRight(
            role,
            { right, what: 'x' } as Parameters<typeof holdsHostRight>[1],
            deployerPermissions,
          );
        expect(actual(right), `${role} ${right}`).toBe(isHeld);
      }
    }
  },
);

test('deployers hold all host permissions when the setting is absent', () => {
  expect(grantedHostPermissions(undefined)).toEqual(HostPermission.options);
  expect(grantedHostPermissions([])).toEqual([]);
  expect(grantedHostPermissions(['host.paths'])).toEqual(['host.paths']);
});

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
