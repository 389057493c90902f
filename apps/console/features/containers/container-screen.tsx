'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import type { ContainerView, MissingNode, ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import type { QueryResult } from '../../api/use-request.ts';
import { RemovedBanner } from '../../components/cluster/absent.tsx';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { Empty, Loading, Pending } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { MissingNodes } from '../hosts/host-list.tsx';
import { Allowed } from '../session/allowed.tsx';
import { useForbidden } from '../session/blocked.ts';
import { ContainerActions, ContainerMenu } from './container-actions.tsx';
import { ContainerFacts } from './container-facts.tsx';
import { containerState, splitName } from './container-state.ts';

const ContainerLogs = lazyNamed(async () => (await import('./container-logs.tsx')).ContainerLogs);

const ContainerShell = lazyNamed(async () => (await import('./container-shell.tsx')).ContainerShell);

const POLL_INTERVAL_MS = 5_000;
const TABS = ['overview', 'logs', 'shell'] as const;
type Tab = (typeof TABS)[number];

export function ContainerScreen() {
  const t = useTranslations('containers');
  const router = useRouter();
  const search = useSearchParams();
  const id = search.get('id') ?? '';
  const node = search.get('node') ?? '';
  const address = `${node}/${id}`;
  const query = usePolling(
    id === '' || node === '' ? undefined : address,
    (signal) => call('listContainers', { query: { node, id }, signal }),
    POLL_INTERVAL_MS,
  );
  const found = query.data?.items[0];
  const container = useLastKnown(found, address);
  const crumbs = [{ label: t('title'), href: routes.containers() }];
  if (container === undefined) {
    return (
      <Page title={id.slice(0, 12)} heading={t('container')} crumbs={crumbs}>
        <ContainerFallback query={query} isNamed={id !== '' && node !== ''} />
      </Page>
    );
  }
  return (
    <ContainerActions
      onDone={(verb) => {
        if (verb === 'remove') {
          router.push(routes.containers());
        } else {
          query.reload();
        }
      }}
    >
      <ContainerPage
        container={container}
        // An unreachable node is no evidence that the container was removed.
        isGone={found === undefined && query.data?.missing.length === 0}
        missing={query.data?.missing ?? []}
        tab={TABS.find((each) => each === search.get('tab')) ?? 'overview'}
      />
    </ContainerActions>
  );
}

interface ContainerFallbackProps {
  readonly query: Omit<QueryResult<ResponseOf<'listContainers'>>, 'isLoading'>;
  readonly isNamed: boolean;
}

/** Shows the loading, error or not-found state of the page. */
function ContainerFallback({ query: { data, error, reload }, isNamed }: ContainerFallbackProps) {
  const t = useTranslations('containers');
  const missing = data?.missing ?? [];
  if (!isNamed || (data !== undefined && missing.length === 0)) {
    return (
      <Empty title={t('unknown')} action={<LinkButton href={routes.containers()}>{t('toList')}</LinkButton>}>
        {t('unknownText')}
      </Empty>
    );
  }
  return (
    <>
      <MissingNodes missing={missing} />
      {data === undefined || error !== undefined ? (
        <Pending query={{ error, reload }} errorTitle={t('failed')} />
      ) : null}
    </>
  );
}

interface ContainerPageProps {
  readonly missing: readonly MissingNode[];
  readonly container: ContainerView;
  readonly isGone: boolean;
  readonly tab: Tab;
}

function ContainerPage({ container, isGone, missing, tab }: ContainerPageProps) {
  const t = useTranslations('containers');
  const forbidden = { logs: useForbidden('container.logs'), shell: useForbidden('container.exec') };
  const { id, name, node, nodeId } = container;
  const [shortName, suffix] = splitName(container);
  return (
    <Page
      title={name}
      heading={
        <>
          {shortName}
          <wbr />
          <span className="font-normal text-muted">{suffix}</span>
        </>
      }
      crumbs={[{ label: t('title'), href: routes.containers() }]}
      aside={
        <span className="flex items-center gap-4">
          <StateBadge state={containerState(container)} />
          <NodeLink name={node} id={nodeId} className="font-normal! text-muted" />
        </span>
      }
      actions={isGone ? null : <ContainerMenu container={container} isPlain />}
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={tab}
          tabs={TABS.map((key) => ({
            key,
            label: t(key),
            href: routes.container({ id, node: nodeId, ...(key === 'overview' ? {} : { tab: key }) }),
          }))}
        />
      }
    >
      <div className="pt-4 empty:hidden">
        <MissingNodes missing={missing} />
        {isGone ? (
          <div className="px-4 sm:px-6">
            <RemovedBanner name={name} />
          </div>
        ) : null}
      </div>
      {tab === 'overview' ? <ContainerFacts container={container} /> : null}
      <LazyBoundary fallback={<Loading />}>
        {tab === 'logs' ? (
          <Allowed title={t('noLogs')} forbidden={forbidden.logs}>
            <ContainerLogs key={id} container={container} />
          </Allowed>
        ) : null}
        {tab === 'shell' ? (
          <Allowed title={t('noShells')} forbidden={forbidden.shell}>
            <ContainerShell key={id} container={container} />
          </Allowed>
        ) : null}
      </LazyBoundary>
    </Page>
  );
}
