'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackGitView } from '@skep/contract';

import type { Domains } from '../../../api/use-domains.ts';
import { FindingBanners } from '../../../components/cluster/findings.tsx';
import { EventLines } from '../../../components/events/event-line.tsx';
import { useEvents } from '../../../components/events/use-events.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { NO_BUILD, StackBuilds } from '../../builds/stack-builds.tsx';
import { SyncBanner } from '../git/sync-banner.tsx';
import { useGitStatus } from '../git/use-git-status.ts';
import { StackDrift } from '../stack-drift.tsx';
import type { StackSummary } from '../stacks-screen.tsx';
import type { StackDriftState } from '../use-stack-drift.ts';
import { ResourcesPanel } from './resources-panel.tsx';
import { ServicesTable } from './services-table.tsx';
import { SourcePanel } from './source-panel.tsx';
import { StackDiagram } from './stack-diagram.tsx';

interface StackOverviewProps {
  readonly summary: StackSummary;
  readonly domains: Domains;
  readonly drift: StackDriftState;
}

/** The first tab of a stack. */
export function StackOverview({ summary, domains, drift }: StackOverviewProps) {
  const t = useTranslations('stacks');
  const { name, stack, services } = summary;
  const git = useGitStatus(name, stack?.git === undefined ? undefined : stack);
  const view = stack?.git === undefined ? undefined : (git.data?.git ?? undefined);
  const [build, setBuild] = useState<string>(NO_BUILD);
  // The table shows the findings of the services.
  const findings = summary.health.findings.filter(({ subject }) => subject.kind !== 'service');
  const gitLink = <LinkButton href={routes.stack({ name, tab: 'git' })}>{t('overview.showGit')}</LinkButton>;
  const objects = drift.status === 'drifted' ? drift.objects : [];
  const drifted = new Set(objects.filter(({ kind }) => kind === 'service').map((object) => object.name));
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <FindingBanners
        findings={findings}
        actions={({ code }) => (code === 'stack.syncFailed' ? gitLink : undefined)}
      />
      {view?.runningSync === undefined ? null : (
        <SyncBanner commit={view.runningSync.commit} actions={gitLink} />
      )}
      {stack === undefined ? null : <StackDrift name={name} revision={stack.revision} drift={drift} />}
      {services.length === 0 ? (
        <Panel>
          <p className="text-muted">{t('noServices')}</p>
        </Panel>
      ) : (
        <>
          <StackDiagram summary={summary} domains={domains} drifted={drifted} />
          <ServicesTable summary={summary} drifted={drifted} />
        </>
      )}
      <div className="grid items-start gap-4 lg:grid-cols-[2fr_3fr]">
        <div className="min-w-0 space-y-4">
          <SourcePanel summary={summary} drift={drift} git={git} />
          <ResourcesPanel summary={summary} />
        </div>
        <RecentEvents summary={summary} />
      </div>
      {view?.build === undefined ? null : (
        <StackBuilds stack={name} version={buildsVersion(view)} selected={build} onSelect={setBuild} />
      )}
    </div>
  );
}

const buildsVersion = ({ runningSync, deployedAtMs, error }: StackGitView) =>
  JSON.stringify([runningSync?.builds, deployedAtMs, error]);

const EVENT_KINDS = ['stack', 'service', 'task'];
/** Enough to fill the lines after repeated events are grouped. */
const EVENTS_LIMIT = 100;
const EVENT_LINES = 10;
const EVENTS_REFRESH_MS = 5_000;
/** With more names, the filter would make the URL too long. */
const SERVICES_MAX = 99;

function RecentEvents({ summary: { name, services } }: { readonly summary: StackSummary }) {
  const t = useTranslations('stacks.overview');
  const h = useTranslations('history');
  const isComplete = services.length <= SERVICES_MAX;
  const query = useEvents({
    name: [name, ...(isComplete ? services.map(({ service }) => service.spec.name).sort() : [])],
    kind: EVENT_KINDS,
    limit: EVENTS_LIMIT,
    refreshMs: EVENTS_REFRESH_MS,
  });
  const events = query.data?.items;
  return (
    <Panel title={t(isComplete ? 'events' : 'stackEvents')} isFlush>
      {events === undefined ? (
        <Pending query={query} errorTitle={h('eventsFailed')} rows={4} />
      ) : (
        <>
          <InlineProblem error={query.error} padding="px-4 py-3" />
          {events.length === 0 ? (
            <p className="px-4 py-3 text-muted">{t('noEvents')}</p>
          ) : (
            <ul className="py-2">
              <EventLines events={events} maxLines={EVENT_LINES} />
            </ul>
          )}
        </>
      )}
    </Panel>
  );
}
