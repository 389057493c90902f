'use client';

import { Plus, RefreshCw } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { TemplateRepositoryView } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { routes } from '../../../navigation/routes.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button, LinkButton, RemoveButton } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Banner, Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import type { Catalog } from './use-catalog.ts';

const AddRepository = lazyDialog(async () => (await import('./add-repository.tsx')).AddRepository);

/** Lists the template repositories with the result of their last fetch. */
export function RepositoryList({ repositories }: Pick<Catalog, 'repositories'>) {
  const t = useTranslations('templates');
  const blocked = useBlocked('cluster.write');
  const [isAdding, setAdding] = useState(false);
  const { data, error, reload } = repositories;
  const removal = useConfirmation((name: string) => ({
    title: t('repositories.removeTitle', { name }),
    text: t('repositories.removeText'),
    command: `swarm template repo rm ${name}`,
    act: async () => {
      await call('removeTemplateRepository', { params: { repository: name } });
      reload();
    },
  }));
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <div className="flex flex-wrap items-center gap-2">
        <h2 className="grow text-md font-semibold max-sm:basis-full">{t('repositories.title')}</h2>
        <LinkButton href={routes.newStack({ way: 'template' })}>{t('allTemplates')}</LinkButton>
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setAdding(true)}>
          {t('repositories.add')}
        </Button>
      </div>
      {data === undefined ? null : <InlineProblem error={error} />}
      <QueryFrame
        query={repositories}
        errorTitle={t('repositories.failed')}
        rows={4}
        isEmpty={data?.items.length === 0}
        empty={
          <Empty title={t('repositories.empty')}>
            <p>{t('repositories.formatFiles')}</p>
            <p className="mt-2">{t('repositories.formatDetails')}</p>
          </Empty>
        }
      >
        {data?.items.map((repository) => (
          <RepositoryPanel
            key={repository.name}
            repository={repository}
            onRefreshed={reload}
            onRemove={() => removal.open(repository.name)}
          />
        ))}
      </QueryFrame>
      {isAdding ? <AddRepository onClose={() => setAdding(false)} onAdded={reload} /> : null}
      {removal.dialog}
    </div>
  );
}

interface RepositoryPanelProps {
  readonly repository: TemplateRepositoryView;
  readonly onRefreshed: () => void;
  readonly onRemove: () => void;
}

function RepositoryPanel({ repository, onRefreshed, onRemove }: RepositoryPanelProps) {
  const t = useTranslations('templates.repositories');
  const { name, error, problems, commit } = repository;
  const refreshBlocked = useBlocked('stack.write');
  const removeBlocked = useBlocked('cluster.write');
  const refresh = useMutation(async () => {
    await call('refreshTemplateRepository', { params: { repository: name } });
    onRefreshed();
  });
  return (
    <Panel
      isSpaced
      title={name}
      actions={
        <>
          <Button
            icon={<RefreshCw size={14} strokeWidth={1.75} />}
            blocked={refreshBlocked}
            busy={refresh.isBusy}
            onClick={() => void refresh.run()}
          >
            {t('refresh')}
            <span className="sr-only"> {name}</span>
          </Button>
          <RemoveButton label={t('removeTitle', { name })} blocked={removeBlocked} onClick={onRemove} />
        </>
      }
    >
      <InlineProblem error={refresh.error} />
      {error === undefined ? null : (
        <Banner tone="bad" role="status">
          <p className="font-medium">{t(commit === undefined ? 'fetchFailed' : 'fetchFailedCached')}</p>
          <p className="wrap-anywhere whitespace-pre-line">{error}</p>
        </Banner>
      )}
      <RepositoryFacts repository={repository} />
      {problems.length === 0 ? null : (
        <Banner tone="warn">
          <p className="font-medium">{t('problems', { count: problems.length })}</p>
          <ul className="mt-1 space-y-1 wrap-anywhere">
            {problems.map(({ file, message }) => (
              <li key={file}>
                <code className="block">{file}</code>
                {message}
              </li>
            ))}
          </ul>
        </Banner>
      )}
    </Panel>
  );
}

function RepositoryFacts({ repository }: Pick<RepositoryPanelProps, 'repository'>) {
  const t = useTranslations('templates');
  const g = useTranslations('stackGit');
  const c = useTranslations('common');
  const { url, ref, path, secret, commit, fetchedAtMs, templates } = repository;
  return (
    <Facts>
      <Fact name={g('repository')}>
        <code className="break-all">{url}</code>
      </Fact>
      <Fact name={g('reference')}>{ref === undefined ? g('defaultBranch') : <code>{ref}</code>}</Fact>
      {path === undefined ? null : (
        <Fact name={t('repositories.path')}>
          <code>{path}</code>
        </Fact>
      )}
      <Fact name={g('secret')}>{secret === undefined ? g('noSecret') : <code>{secret}</code>}</Fact>
      {commit === undefined ? null : (
        <Fact name={g('commit')}>
          <code>{commit.id.slice(0, 7)}</code> {commit.subject}
        </Fact>
      )}
      <Fact name={t('repositories.lastFetch')}>
        {fetchedAtMs === undefined ? c('unknownTime') : <RelTime atMs={fetchedAtMs} />}
      </Fact>
      {commit === undefined ? null : (
        <Fact name={t('list')}>
          <span className="flex flex-wrap gap-x-4 gap-y-1 wrap-anywhere">
            {templates.length === 0 ? t('count', { count: 0 }) : null}
            {templates.map(({ name, title }) => (
              <EntityLink key={name} href={routes.newStack({ way: 'template', template: name })}>
                {title}
              </EntityLink>
            ))}
          </span>
        </Fact>
      )}
    </Facts>
  );
}
