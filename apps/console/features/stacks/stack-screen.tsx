'use client';

import { useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage } from '../../components/cluster/absent.tsx';
import { useIsLoaded } from '../../live/live.tsx';
import { useCrumbs } from '../../navigation/crumbs.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, lazyPanel, usePreload } from '../../ui/browser/lazy.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DriftBadge } from './drift-badge.tsx';
import { useStackMove, type StackMove } from './move/use-stack-move.ts';
import { StackActions } from './stack-actions.tsx';
import { StackBackups, StackTabBody, useStackTabs } from './stack-tabs.tsx';
import { useStackDrift } from './use-stack-drift.ts';
import { useStacks, type StackSummary } from './use-stacks.ts';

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
  const crumbs = useCrumbs();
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
        back={crumbs[0]}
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
  const crumbs = useCrumbs();
  const { name } = summary;
  const services = summary.services.map(({ service }) => service);
  const domains = useDomainsOf(services);
  const drift = useStackDrift(summary);
  const { tab, tabs } = useStackTabs(summary);
  return (
    <Page
      title={name}
      crumbs={crumbs}
      aside={
        <span className="flex flex-wrap items-center gap-x-4 gap-y-1">
          <StateBadge state={summary.state} />
          {drift.status === 'drifted' ? <DriftBadge /> : null}
        </span>
      }
      actions={<StackActions summary={summary} move={move} />}
      tabs={
        <>
          <VisibleMove move={move} />
          <Tabs label={t('tabsLabel')} current={tab} tabs={tabs} />
        </>
      }
    >
      <StackTabBody
        summary={summary}
        drift={drift}
        overview={<StackOverview key={name} summary={summary} domains={domains} drift={drift} />}
      />
    </Page>
  );
}
