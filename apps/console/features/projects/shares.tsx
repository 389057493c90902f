'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Share } from '@skep/model';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useUnavailable } from '../session/blocked.ts';
import { ListPanel } from './list-panel.tsx';

const ShareDialog = lazyDialog(async () => (await import('./share-dialog.tsx')).ShareDialog);

/** Lists and changes the networks, secrets and configs that other projects can use. */
export function Shares({ project }: { readonly project: string }) {
  const t = useTranslations('projects.shares');
  const blocked = useUnavailable();
  const query = useQuery(project, (signal) => call('listShares', { params: { project }, signal }));
  const [editing, setEditing] = useState<{ readonly share?: Share }>();
  const removal = useConfirmation(({ kind, name }: Share) => ({
    title: t('removeOf', { name }),
    text: t('removeText'),
    confirm: t('remove'),
    command: `swarm project unshare ${project} --${kind} ${name}`,
    act: async () => {
      await call('putShare', { params: { project, kind, name }, body: { projects: [] } });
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
        items={(query.data?.items ?? []).map((share) => ({
          key: `${share.kind} ${share.name}`,
          name: share.name,
          detail: t('detail', { kind: t(`kinds.${share.kind}`), projects: share.projects.join(', ') }),
          edit: { label: t('editOf', { name: share.name }), run: () => setEditing({ share }) },
          remove: { label: t('removeOf', { name: share.name }), run: () => removal.open(share) },
        }))}
      />
      {editing === undefined ? null : (
        <ShareDialog
          {...editing}
          project={project}
          existing={query.data?.items ?? []}
          onSaved={query.reload}
          onClose={() => setEditing(undefined)}
        />
      )}
      {removal.dialog}
    </>
  );
}
