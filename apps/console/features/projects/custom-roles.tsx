'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useBlocked } from '../session/blocked.ts';
import { ListPanel } from './list-panel.tsx';
import { addedPermissions } from './role-permissions.ts';

const RoleDialog = lazyDialog(async () => (await import('./role-dialog.tsx')).RoleDialog);

/** Lists and changes the custom roles, which every project can bind. */
export function CustomRoles() {
  const t = useTranslations('projects.roles');
  const blocked = useBlocked('user.write');
  const query = useQuery('roles', (signal) => call('listProjectRoles', { signal }));
  const all = query.data?.items ?? [];
  return (
    <ListPanel
      kind="roles"
      query={query}
      items={all.filter(({ isBuiltIn }) => !isBuiltIn)}
      blocked={blocked}
      detail={(role) =>
        [role.description ?? [], addedPermissions(role).join(', ') || t('readOnly')].flat().join(' · ')
      }
      dialog={(role, onClose) => (
        <RoleDialog role={role} existing={all} onSaved={query.reload} onClose={onClose} />
      )}
      removeCommand={({ name }) => `swarm role rm ${name}`}
      remove={({ name }) => call('removeProjectRole', { params: { role: name } })}
    />
  );
}
