import { expect, test } from 'vitest';

import { PERMISSIONS, ROLE_PERMISSIONS, holdsHostRight, roleHolds } from '@skep/contract';
import { HostRight, Role } from '@skep/model';

import { messages } from '../../i18n/en.ts';
import { HOST_RIGHTS, ROLES, byKind, givenRights, mayDo } from './may-do.ts';

const roles = Role.options.map((role) => ({ role, permissions: [...ROLE_PERMISSIONS[role]] }));

test('roles and host permissions match the model, and every permission has a label', () => {
  expect([ROLES, HOST_RIGHTS]).toEqual([Role.options, HostRight.options]);
  const said = Object.entries(messages.roles.may).flatMap(([kind, verbs]) =>
    Object.keys(verbs).map((verb) => `${kind}.${verb}`),
  );
  expect(said.toSorted()).toEqual([...PERMISSIONS, ...HostRight.options].toSorted());
  expect([...byKind(roles).values()].flat().toSorted()).toEqual([...PERMISSIONS].toSorted());
});

test.each([[undefined], [[]], [['host.paths' as const]]])(
  'agrees with the managers when deployers have %j',
  (deployerPermissions) => {
    for (const role of Role.options) {
      const said = (deed: Parameters<typeof mayDo>[1]) =>
        mayDo({ role }, deed, { roles, deployerPermissions }).kind === 'allowed';
      for (const permission of PERMISSIONS) {
        expect(said(permission), `${role} ${permission}`).toBe(roleHolds(role, permission));
      }
      for (const right of HostRight.options) {
        const isHeld =
          roleHolds(role, 'service.write') &&
          holdsHostRight(
            role,
            { right, what: 'x' } as Parameters<typeof holdsHostRight>[1],
            deployerPermissions,
          );
        expect(said(right), `${role} ${right}`).toBe(isHeld);
      }
    }
  },
);

test('deployers hold all host permissions when the setting is absent', () => {
  expect(givenRights(undefined)).toEqual(HostRight.options);
  expect(givenRights([])).toEqual([]);
  expect(givenRights(['host.paths'])).toEqual(['host.paths']);
});

test('a denial names the lowest sufficient role, and a disabled user has no access', () => {
  const rules = { roles, deployerPermissions: ['host.paths' as const] };
  expect(mayDo({ role: 'viewer' }, 'service.operate', rules)).toEqual({ kind: 'refused', needs: 'operator' });
  expect(mayDo({ role: 'viewer' }, 'host.paths', rules)).toEqual({ kind: 'refused', needs: 'deployer' });
  expect(mayDo({ role: 'deployer' }, 'host.network', rules)).toEqual({ kind: 'refused', needs: 'admin' });
  expect(mayDo({ role: 'admin', disabled: true }, 'node.read', rules)).toEqual({ kind: 'disabled' });
});
