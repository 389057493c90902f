'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { useCan, useMe } from '../session/session.tsx';
import {
  HOST_PERMISSIONS,
  permissionsByResource,
  checkAccess,
  type AnyPermission,
  type Role,
  type AccessRules,
} from './permissions.ts';

interface UserSummary {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  readonly disabled?: boolean | undefined;
}

/** Returns all users, or only the current user without the `user.read` permission. */
function useUsers(): readonly UserSummary[] {
  const me = useMe();
  const canSee = useCan('user.read');
  const query = useQuery(canSee ? 'users' : undefined, (signal) => call('listUsers', { signal }));
  const self =
    me === undefined
      ? []
      : [{ id: me.userId ?? '', name: me.name, role: me.role, isProjectMember: me.isProjectMember }];
  // The check covers cluster roles only.
  return (query.data?.items ?? self).filter(({ isProjectMember }) => isProjectMember !== true);
}

/** Panel that shows whether a chosen user holds a chosen permission. */
export function CheckAccess({ rules }: { readonly rules: AccessRules }) {
  const t = useTranslations('roles');
  const shell = useTranslations('shell');
  const me = useMe();
  const users = useUsers();
  const [selectedId, setSelectedId] = useState<string>();
  const [permission, setPermission] = useState<AnyPermission>('service.write');
  const permissions: readonly AnyPermission[] = [
    ...[...permissionsByResource(rules.roles).values()].flat(),
    ...HOST_PERMISSIONS,
  ];
  const user = users.find(({ id }) => id === (selectedId ?? me?.userId)) ?? users[0];
  const userNames = new Map(users.map(({ id, name }) => [id, name]));
  const verdict = user === undefined ? undefined : checkAccess(user, permission, rules);
  const names = { name: user?.name ?? '', role: user === undefined ? '' : shell(`roles.${user.role}`) };
  return (
    <Panel title={t('check')} isSpaced>
      <SelectField
        label={t('user')}
        value={user?.id ?? ''}
        values={[...userNames.keys()]}
        name={(id) => userNames.get(id) ?? id}
        onChange={setSelectedId}
      />
      <SelectField
        label={t('action')}
        value={permission}
        values={permissions}
        name={(each) => t(`permissions.${each}`)}
        onChange={setPermission}
      />
      {verdict === undefined ? null : (
        <Banner tone={verdict.kind === 'allowed' ? 'ok' : 'off'} role="status">
          {verdict.kind === 'denied'
            ? t('denied', { ...names, needs: shell(`roles.${verdict.needs}`) })
            : t(verdict.kind, names)}
        </Banner>
      )}
    </Panel>
  );
}
