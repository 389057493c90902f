'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RoleBindingView } from '@skep/contract';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useUnavailable } from '../session/blocked.ts';
import { useSession } from '../session/session.tsx';
import { useRoleName } from '../session/use-projects.ts';
import { ListPanel } from './list-panel.tsx';

const BindingDialog = lazyDialog(async () => (await import('./binding-dialog.tsx')).BindingDialog);

/** Lists and changes the users, groups and tokens that have a role in a project. */
export function RoleBindings({ project }: { readonly project: string }) {
  const t = useTranslations('projects.bindings');
  const roleName = useRoleName();
  const blocked = useUnavailable();
  const { reloadAccess } = useSession();
  const query = useQuery(project, (signal) => call('listRoleBindings', { params: { project }, signal }));
  const [editing, setEditing] = useState<{ readonly binding?: RoleBindingView }>();
  const reload = () => {
    query.reload();
    // Users can change their own role.
    void reloadAccess();
  };
  const removal = useConfirmation(({ kind, id, name }: RoleBindingView) => ({
    title: t('removeOf', { name }),
    text: t('removeText'),
    command: `swarm project unbind ${project} --${kind} ${shellQuoteIfNeeded(name)}`,
    act: async () => {
      await call('removeRoleBinding', { params: { project, kind, subject: id } });
      reload();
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
        items={(query.data?.items ?? []).map((binding) => ({
          key: `${binding.kind} ${binding.id}`,
          name: binding.name,
          detail: `${t(`kinds.${binding.kind}`)} · ${roleName(binding.role)}`,
          edit: { label: t('editOf', { name: binding.name }), run: () => setEditing({ binding }) },
          remove: { label: t('removeOf', { name: binding.name }), run: () => removal.open(binding) },
        }))}
      />
      {editing === undefined ? null : (
        <BindingDialog
          {...editing}
          project={project}
          onSaved={reload}
          onClose={() => setEditing(undefined)}
        />
      )}
      {removal.dialog}
    </>
  );
}
