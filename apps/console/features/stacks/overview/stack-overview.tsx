'use client';

import { useTranslations } from 'use-intl';

import { routeLabelsOf, type Domains } from '../../../api/use-domains.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { RecentDeployments } from '../../deployments/timeline.tsx';
import { RecentEvents } from '../../history/recent-events.tsx';
import { ServiceActions } from '../../services/service-actions.tsx';
import { Incidents } from '../../task/incidents.tsx';
import { TrafficCharts } from '../../usage/traffic-charts.tsx';
import { SyncBanner } from '../git/sync-banner.tsx';
import { useGitStatus } from '../git/use-git-status.ts';
import { StackDrift } from '../stack-drift.tsx';
import type { StackDriftState } from '../use-stack-drift.ts';
import type { StackSummary } from '../use-stacks.ts';
import { StackDiagram } from './stack-diagram.tsx';
import { StackTiles } from './stack-tiles.tsx';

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
  const gitLink = <LinkButton href={routes.stack({ name, tab: 'git' })}>{t('overview.showGit')}</LinkButton>;
  const objects = drift.status === 'drifted' ? drift.objects : [];
  const drifted = new Set(objects.filter(({ kind }) => kind === 'service').map((object) => object.name));
  const routed = services
    .filter(({ service }) => routeLabelsOf(service).length > 0)
    .map(({ service }) => service.id);
  const isComplete = services.length <= SERVICES_MAX;
  const names = [name, ...(isComplete ? services.map(({ service }) => service.spec.name).sort() : [])];
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <Incidents findings={summary.health.findings} hasSubject>
        <StackTiles summary={summary} domains={domains} drift={drift} git={git} />
      </Incidents>
      {view?.runningSync === undefined ? null : (
        <SyncBanner commit={view.runningSync.commit} actions={gitLink} />
      )}
      {stack === undefined ? null : <StackDrift name={name} revision={stack.revision} drift={drift} />}
      {routed.length === 0 ? null : <TrafficCharts serviceIds={routed} />}
      {services.length === 0 ? (
        <Panel>
          <p className="text-muted">{t('noServices')}</p>
        </Panel>
      ) : (
        <ServiceActions>
          <StackDiagram summary={summary} domains={domains} drifted={drifted} />
        </ServiceActions>
      )}
      <div className="grid grid-cols-1 items-start gap-4 lg:grid-cols-2">
        <RecentDeployments of={{ stack: name }} href={routes.stack({ name, tab: 'deployments' })} />
        <RecentEvents
          title={t(isComplete ? 'overview.events' : 'overview.stackEvents')}
          of={{ name: names, kind: EVENT_KINDS }}
        />
      </div>
    </div>
  );
}

const EVENT_KINDS = ['stack', 'service', 'task'];
/** With more names, the filter would make the URL too long. */
const SERVICES_MAX = 99;
