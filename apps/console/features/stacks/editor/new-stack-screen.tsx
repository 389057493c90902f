'use client';

import { principalName } from '@skep/reasons';
import { useRouter, useSearchParams } from 'next/navigation';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackSourceView } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { useQuery } from '../../../api/use-request.ts';
import { RestoredDraft } from '../../../components/changes/restored-draft.tsx';
import { useRows } from '../../../live/live.tsx';
import { useCrumbs } from '../../../navigation/crumbs.ts';
import { routes } from '../../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../../ui/browser/lazy.tsx';
import { Page, Tabs } from '../../../ui/layout/page.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { ErrorState, Loading } from '../../../ui/layout/states.tsx';
import { useUserDraft } from '../../session/use-user-draft.ts';
import { redactStackDraft, type StackDraft } from './stack-draft.ts';
import { StackEditor } from './stack-editor.tsx';

const NewGitStack = lazyNamed(async () => (await import('../git/new-git-stack.tsx')).NewGitStack);

const NewTemplateStack = lazyNamed(async () => (await import('./new-template-stack.tsx')).NewTemplateStack);

const STARTER = `services:
  web:
    image: nginx:alpine
    ports:
      - "8080:80"
    deploy:
      replicas: 2
`;

/** Page that creates a stack from YAML, a template or a Git repository, or edits an existing one. */
export function NewStackScreen() {
  const t = useTranslations('stackEditor');
  const search = useSearchParams();
  const from = search.get('from') ?? '';
  const methodParam = from === '' ? search.get('way') : null;
  const method = methodParam === 'git' || methodParam === 'template' ? methodParam : 'yaml';
  const crumbs = useCrumbs(from === '' ? undefined : from);
  const title = from === '' ? t('title') : t('editTitle', { name: from });
  return (
    <Page
      title={title}
      crumbs={crumbs}
      tabs={
        from === '' ? (
          <Tabs
            label={t('sources')}
            current={method}
            tabs={[
              { key: 'yaml', label: t('sourceYaml'), href: routes.newStack() },
              { key: 'template', label: t('sourceTemplate'), href: routes.newStack({ way: 'template' }) },
              { key: 'git', label: t('sourceGit'), href: routes.newStack({ way: 'git' }) },
            ]}
          />
        ) : undefined
      }
    >
      {method === 'yaml' ? (
        <YamlStack key={from} from={from} isRunning={search.get('text') === 'running'} />
      ) : (
        <LazyBoundary fallback={<Loading />}>
          {method === 'git' ? <NewGitStack /> : <NewTemplateStack />}
        </LazyBoundary>
      )}
    </Page>
  );
}

interface YamlStackProps {
  /** Name of the stack to edit. Empty for a new stack. */
  readonly from: string;
  /** Starts from an export of the running services instead of the deployed Compose file. */
  readonly isRunning: boolean;
}

function YamlStack({ from, isRunning }: YamlStackProps) {
  const t = useTranslations('stackEditor');
  const s = useTranslations('stacks');
  const router = useRouter();
  const cluster = useRows('cluster')[0];
  const current = useRows('stacks').find((stack) => stack.name === from);
  const [openedRevision, setOpenedRevision] = useState<number>();
  // A stack that was deployed object by object has no stored Compose file, so it is exported.
  const isExported = isRunning || current === undefined;
  const query = useQuery<Partial<StackSourceView> & { readonly source: string }>(
    from === '' || cluster === undefined ? undefined : `${from} ${String(isExported)}`,
    (signal) => {
      const options = { params: { stack: from }, signal };
      return isExported ? call('exportStack', options) : call('getStackSource', options);
    },
  );
  const base = useMemo<StackDraft | undefined>(() => {
    if (from === '') {
      return { name: '', source: STARTER, variables: {} };
    }
    return query.data === undefined
      ? undefined
      : { name: from, source: query.data.source, variables: query.data.variables ?? {} };
  }, [from, query.data]);
  if (openedRevision === undefined && query.data !== undefined && current !== undefined) {
    setOpenedRevision(query.data.revision ?? current.revision);
  }
  const draft = useUserDraft<StackDraft>(
    `stack/${from}${isRunning ? '/running' : ''}`,
    base,
    redactStackDraft,
  );
  if (query.error !== undefined && query.data === undefined) {
    return <ErrorState title={s('sourceFailed')} error={query.error} onRetry={query.reload} />;
  }
  return (
    <>
      <div className="space-y-3 px-4 pt-4 empty:hidden sm:px-6">
        {draft.restoredAtMs === undefined ? null : (
          <RestoredDraft savedAtMs={draft.restoredAtMs} onDiscard={draft.discard} />
        )}
        {current !== undefined && openedRevision !== undefined && current.revision > openedRevision ? (
          <Banner tone="warn" role="status">
            {t('concurrentDeploy', { name: principalName(current.deployedBy), revision: current.revision })}
          </Banner>
        ) : null}
        {current?.git === undefined ? null : <Banner tone="warn">{t('syncsFromGit')}</Banner>}
      </div>
      {draft.value === undefined ? (
        <Loading />
      ) : (
        <StackEditor
          value={draft.value}
          onChange={draft.set}
          isNameFixed={from !== ''}
          onDeployed={(name) => {
            draft.done();
            router.push(routes.stack({ name }));
          }}
        />
      )}
    </>
  );
}
