'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useUnavailable } from '../session/blocked.ts';
import { ListPanel } from './list-panel.tsx';

const ShareDialog = lazyDialog(async () => (await import('./share-dialog.tsx')).ShareDialog);

/** Lists and changes the networks, secrets and configs that other projects can use. */
export function Shares({ project }: { readonly project: string }) {
  const t = useTranslations('projects.shares');
  const blocked = useUnavailable();
  const query = useQuery(project, (signal) => call('listShares', { params: { project }, signal }));
  return (
    <ListPanel
      kind="shares"
      query={query}
      items={query.data?.items}
      blocked={blocked}
      detail={({ kind, projects }) =>
        t('detail', { kind: t(`kinds.${kind}`), projects: projects.join(', ') })
      }
      dialog={(share, onClose) => (
        <ShareDialog
          {...{ project, share, onClose }}
          existing={query.data?.items ?? []}
          onSaved={query.reload}
        />
      )}
      removeCommand={({ kind, name }) => `swarm project unshare ${project} --${kind} ${name}`}
      remove={({ kind, name }) =>
        call('putShare', { params: { project, kind, name }, body: { projects: [] } })
      }
    />
  );
}
