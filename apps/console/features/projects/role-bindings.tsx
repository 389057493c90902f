'use client';

import { useTranslations } from 'use-intl';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useUnavailable } from '../session/blocked.ts';
import { useSession } from '../session/session.tsx';
import { useRoleName } from '../session/use-projects.ts';
import { ListPanel } from './list-panel.tsx';

const BindingDialog = lazyDialog(async () => (await import('./binding-dialog.tsx')).BindingDialog);

/** Lists and changes the users, groups and tokens that have a role in a project. It reloads when `invited` changes. */
export function RoleBindings({ project, invited }: { readonly project: string; readonly invited: number }) {
  const t = useTranslations('projects.bindings');
  const roleName = useRoleName();
  const blocked = useUnavailable();
  const { reloadAccess } = useSession();
  const query = useQuery(`${project} ${String(invited)}`, (signal) =>
    call('listRoleBindings', { params: { project }, signal }),
  );
  const reload = () => {
    query.reload();
    // Users can change their own role.
    void reloadAccess();
  };
  return (
    <ListPanel
      kind="bindings"
      query={{ ...query, reload }}
      items={query.data?.items}
      blocked={blocked}
      detail={({ kind, role }) => `${t(`kinds.${kind}`)} · ${roleName(role)}`}
      dialog={(binding, onClose) => <BindingDialog {...{ project, binding, onClose }} onSaved={reload} />}
      removeCommand={({ kind, name }) =>
        `swarm project unbind ${project} --${kind} ${shellQuoteIfNeeded(name)}`
      }
      remove={({ kind, id }) => call('removeRoleBinding', { params: { project, kind, subject: id } })}
    />
  );
}
