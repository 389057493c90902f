'use client';

import type { ServiceSummary } from '@skep/reasons';

import { routeLabelsOf, type Domains } from '../../../api/use-domains.ts';
import { isAsleep, type ServiceRow } from '../../../live/rows.ts';
import { useHealthOf } from '../../../live/use-health.ts';
import { routes } from '../../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, lazyPanel } from '../../../ui/browser/lazy.tsx';
import { Incidents } from '../../task/incidents.tsx';
import { RolloutStrip } from '../rollout/rollout-strip.tsx';
import { useSchedule } from '../schedule/use-schedule.ts';
import { useRevisions } from '../use-revisions.ts';
import { DetailsPanel } from './details-panel.tsx';
import { SlotsPanel } from './slots-panel.tsx';
import { SummaryStrip } from './summary-strip.tsx';

const UsageCharts = lazyPanel(async () => (await import('../../usage/usage-charts.tsx')).UsageCharts);
const RecentDeployments = lazyPanel(
  async () => (await import('../../deployments/timeline.tsx')).RecentDeployments,
);
const TrafficCharts = lazyPanel(async () => (await import('../../usage/traffic-charts.tsx')).TrafficCharts);
const VolumesPanel = lazyNamed(async () => (await import('./volumes-panel.tsx')).VolumesPanel);
const ServiceDrift = lazyNamed(async () => (await import('../service-drift.tsx')).ServiceDrift);
const SleepBanner = lazyNamed(async () => (await import('../traffic/sleep-banner.tsx')).SleepBanner);
const ServiceSchedule = lazyNamed(
  async () => (await import('../schedule/service-schedule.tsx')).ServiceSchedule,
);

/** The panels of the main column, which appear together. */
export const OVERVIEW_PANELS = [TrafficCharts, RecentDeployments, UsageCharts];

/** Enough to find the revisions of the tasks in an update. */
const REVISIONS_MAX = 10;

interface ServiceOverviewProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly domains: Domains;
  readonly isRemoved: boolean;
}

/** Tab that leads with a service's problems, address, live deployment and traffic. Deployments and resources follow. */
export function ServiceOverview({ service, summary, domains, isRemoved }: ServiceOverviewProps) {
  const revisions = useRevisions(service, REVISIONS_MAX);
  const schedule = useSchedule(service, summary);
  const { findings } = useHealthOf('service', service.id);
  const shared = { service, summary };
  const mounts = service.spec.task.container.mounts ?? [];
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <Incidents findings={findings}>
        <SummaryStrip {...shared} domains={domains} revisions={revisions} schedule={schedule} />
      </Incidents>
      {isAsleep(service) && !isRemoved ? (
        <LazyBoundary>
          <SleepBanner service={service} />
        </LazyBoundary>
      ) : null}
      <RolloutStrip {...shared} domains={domains} revisions={revisions.data?.items ?? []} />
      {isRemoved || routeLabelsOf(service).length === 0 ? null : (
        <LazyBoundary>
          <TrafficCharts serviceIds={[service.id]} />
        </LazyBoundary>
      )}
      {isRemoved ? (
        <div className="grid items-start gap-4 lg:grid-cols-2">
          <SlotsPanel {...shared} />
          <DetailsPanel {...shared} />
        </div>
      ) : (
        <div className="grid grid-cols-1 items-start gap-4 lg:grid-cols-[minmax(0,3fr)_minmax(0,2fr)]">
          <div className="flex min-w-0 flex-col gap-4 max-lg:contents">
            <LazyBoundary>
              {summary.isJob ? <ServiceSchedule {...shared} query={schedule} /> : null}
              <RecentDeployments
                of={{ service: service.id }}
                href={routes.service({ name: service.spec.name, tab: 'deployments' })}
              />
              <div className="max-lg:order-last">
                <UsageCharts of={{ service: service.id }} isCompact />
              </div>
            </LazyBoundary>
          </div>
          <div className="flex min-w-0 flex-col gap-4 max-lg:contents">
            <SlotsPanel {...shared} />
            <LazyBoundary>
              {mounts.some(({ type }) => type === 'volume' || type === 'bind') ? (
                <VolumesPanel service={service} />
              ) : null}
              {summary.stack === undefined ? null : <ServiceDrift service={service} stack={summary.stack} />}
            </LazyBoundary>
            <DetailsPanel {...shared} />
          </div>
        </div>
      )}
    </div>
  );
}
