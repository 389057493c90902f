'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProjectRoleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useBlocked } from '../session/blocked.ts';
import { ListPanel } from './list-panel.tsx';
import { addedPermissions } from './role-permissions.ts';

const RoleDialog = lazyDialog(async () => (await import('./role-dialog.tsx')).RoleDialog);

/** Lists and changes the custom roles, which every project can bind. */
export function CustomRoles() {
  const t = useTranslations('projects.roles');
  const blocked = useBlocked('user.write');
  const query = useQuery('roles', (signal) => call('listProjectRoles', { signal }));
  const [editing, setEditing] = useState<{ readonly role?: ProjectRoleView }>();
  const all = query.data?.items ?? [];
  const removal = useConfirmation((name: string) => ({
    title: t('removeOf', { name }),
    text: t('removeText'),
    command: `swarm role rm ${name}`,
    act: async () => {
      await call('removeProjectRole', { params: { role: name } });
      query.reload();
    },
  }));
  return (
    <>
      <ListPanel
        title={t('title')}
        query={query}
        errorTitle={t('failed')}
        emptyText={t('empty')}
        blocked={blocked}
        add={{ label: t('add'), run: () => setEditing({}) }}
        items={all
          .filter(({ isBuiltIn }) => !isBuiltIn)
          .map((role) => ({
            key: role.name,
            name: role.name,
            detail: [role.description ?? [], addedPermissions(role).join(', ') || t('readOnly')]
              .flat()
              .join(' · '),
            edit: { label: t('editOf', { name: role.name }), run: () => setEditing({ role }) },
            remove: { label: t('removeOf', { name: role.name }), run: () => removal.open(role.name) },
          }))}
      />
      {editing === undefined ? null : (
        <RoleDialog
          {...editing}
          existing={all}
          onSaved={query.reload}
          onClose={() => setEditing(undefined)}
        />
      )}
      {removal.dialog}
    </>
  );
}
