'use client';

import { principalName } from '@skep/reasons';
import { FilePen, Trash2 } from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage } from '../../components/cluster/absent.tsx';
import { useIsLoaded } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, lazyPanel, usePreload } from '../../ui/browser/lazy.tsx';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { OpenLink } from '../domains/open-link.tsx';
import { useBlocked } from '../session/blocked.ts';
import { DriftBadge } from './drift-badge.tsx';
import { MoveButton } from './move/move-button.tsx';
import { useStackMove, type StackMove } from './move/use-stack-move.ts';
import { StackStopButton } from './stack-stop-button.tsx';
import { StackBackups, StackTabBody, useStackTabs } from './stack-tabs.tsx';
import { useStacks, type StackSummary } from './stacks-screen.tsx';
import { useStackDrift } from './use-stack-drift.ts';

const MoveStatus = lazyNamed(async () => (await import('./move/move-status.tsx')).MoveStatus);
const StackOverview = lazyPanel(async () => (await import('./overview/stack-overview.tsx')).StackOverview);

const PANELS = [StackOverview];

export function StackScreen() {
  const t = useTranslations('stacks');
  const m = useTranslations('stackMove');
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const isLoaded = useIsLoaded();
  usePreload(PANELS);
  const summary = useStacks().find((each) => each.name === name);
  const move = useStackMove(name);
  const crumbs = [{ label: t('title'), href: routes.stacks() }];
  // The live store loses the stack before the next poll reports that the move has completed.
  if (summary === undefined && move.isFollowed && move.item?.error === undefined) {
    return (
      <Page title={name} crumbs={crumbs}>
        <InlineProblem error={move.error} padding="px-4 sm:px-6" />
        <Loading />
      </Page>
    );
  }
  if (isLoaded && summary === undefined && name !== '' && search.get('tab') === 'backups') {
    return (
      <Page title={name} crumbs={crumbs} aside={<span className="text-muted">{t('notDeployed')}</span>}>
        <LazyBoundary fallback={<Loading />}>
          <StackBackups key={name} stack={name} exists={false} />
        </LazyBoundary>
      </Page>
    );
  }
  if (summary === undefined && move.item?.phase === 'completed') {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={m('moved', { stack: name, project: move.destination.project })}
        hint={m('movedText', { target: move.item.target })}
        back={{ label: m('openTarget'), href: move.destination.href }}
        logsHref={routes.endedTasks({ stack: name })}
      />
    );
  }
  if (!isLoaded || summary === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.stacks() }}
        logsHref={routes.endedTasks({ stack: name })}
      />
    );
  }
  return <StackPage summary={summary} move={move} />;
}

/** A failed move stays visible. A completed one concerns an earlier stack with this name. */
function VisibleMove({ move }: { readonly move: StackMove }) {
  const { item, isFollowed } = move;
  return item !== undefined && (isFollowed || item.phase === 'failed') ? (
    <LazyBoundary>
      <MoveStatus item={item} move={move} />
    </LazyBoundary>
  ) : null;
}

interface StackPageProps {
  readonly summary: StackSummary;
  readonly move: StackMove;
}

function StackPage({ summary, move }: StackPageProps) {
  const t = useTranslations('stacks');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const { name, stack } = summary;
  const services = summary.services.map(({ service }) => service);
  const domains = useDomainsOf(services);
  const drift = useStackDrift(summary);
  const { tab, tabs } = useStackTabs(summary);
  const removal = useConfirmation(() => ({
    title: t('removeTitle', { name }),
    text: t('removeText', { count: summary.services.length }),
    typeName: name,
    command: `swarm stack rm ${name}`,
    act: async () => {
      await syncedCall('removeStack', { params: { stack: name } });
      router.push(routes.stacks());
    },
  }));
  return (
    <Page
      title={name}
      crumbs={[{ label: t('title'), href: routes.stacks() }]}
      aside={
        <span className="flex flex-wrap items-center gap-x-4 gap-y-1">
          <StateBadge state={summary.state} />
          {drift.status === 'drifted' ? <DriftBadge /> : null}
          {stack === undefined ? null : (
            <span className="text-muted">
              <code className="text-text">#{stack.revision}</code> · <RelTime atMs={stack.updatedAtMs} />{' '}
              {t('by', { name: principalName(stack.deployedBy) })}
            </span>
          )}
        </span>
      }
      actions={
        <>
          <OpenLink domains={domains.data} services={services} />
          <LinkButton href={routes.logs({ stacks: name })}>{shell('entries.logs')}</LinkButton>
          <LinkButton href={routes.newStack({ from: name })} icon={<FilePen size={14} strokeWidth={1.75} />}>
            {t('edit')}
          </LinkButton>
          {move.isOffered ? <MoveButton stack={name} move={move} /> : null}
          <StackStopButton summary={summary} />
          <Button
            tone="danger"
            className="max-sm:grow-0!"
            icon={<Trash2 size={14} strokeWidth={1.75} />}
            blocked={blocked}
            onClick={() => {
              removal.open();
            }}
          >
            <span className="max-sm:sr-only">{c('remove')}</span>
          </Button>
        </>
      }
      tabs={
        <>
          <VisibleMove move={move} />
          <Tabs label={t('tabsLabel')} current={tab} tabs={tabs} />
        </>
      }
    >
      <StackTabBody
        tab={tab}
        summary={summary}
        drift={drift}
        overview={<StackOverview key={name} summary={summary} domains={domains} drift={drift} />}
      />
      {removal.dialog}
    </Page>
  );
}
