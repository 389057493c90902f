'use client';

import { useTranslations } from 'use-intl';

import { principalName, type ServiceSummary } from '@skep/reasons';

import type { Domains } from '../../../api/use-domains.ts';
import { ImageName } from '../../../components/cluster/service-cells.tsx';
import { useTasksOf } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { CopyButton } from '../../../ui/controls/copy.tsx';
import { DateTime, RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { AddressTile, ApplicationTasks, Missing, Tile, Tiles } from '../../services/summary-tiles.tsx';
import { liveVersionOf, revisionNumber } from '../revision-number.ts';
import type { ScheduleQuery } from '../schedule/use-schedule.ts';
import { roleSlotsOf } from '../traffic/stage.ts';
import type { Revisions } from '../use-revisions.ts';
import { imageUse } from './slot-rows.ts';

interface ServiceProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

interface SummaryStripProps extends ServiceProps {
  readonly domains: Domains;
  readonly revisions: Revisions;
  readonly schedule: ScheduleQuery;
}

/** Shows a service's addresses or next run, the deployment that serves, its image and its tasks. */
export function SummaryStrip({ service, summary, domains, revisions, schedule }: SummaryStripProps) {
  const t = useTranslations('service.summary');
  const s = useTranslations('services');
  const services = [{ service, summary }];
  const domainsHref = routes.service({ name: service.spec.name, tab: 'domains' });
  return (
    <Tiles>
      {service.schedule === undefined ? (
        <AddressTile services={services} domains={domains} domainsHref={domainsHref} />
      ) : (
        <Tile name={t('nextRun')}>
          <NextRun schedule={schedule} />
        </Tile>
      )}
      <Revision service={service} summary={summary} revisions={revisions} />
      <Tile name={s('image')}>
        <Image service={service} summary={summary} />
      </Tile>
      <Tile name={summary.isJob ? t('completed') : t('healthy')}>
        <ApplicationTasks services={services} />
      </Tile>
    </Tiles>
  );
}

/** Shows the revision that serves. If none does, it shows the latest one and does not call it live. */
function Revision({ service, summary, revisions }: ServiceProps & Pick<SummaryStripProps, 'revisions'>) {
  const t = useTranslations('service.summary');
  const s = useTranslations('stacks');
  const live = liveVersionOf(service, summary);
  const items = revisions.error === undefined ? (revisions.data?.items ?? []) : [];
  // The history is written asynchronously, so its latest entry can be outdated.
  const shown =
    live !== undefined && live < service.specVersion
      ? items.find(({ revision }) => revision <= live)
      : items.find(({ revision }) => revision >= service.specVersion);
  return (
    <Tile name={live === undefined ? s('lastDeployment') : t('live')}>
      {shown === undefined ? (
        <Missing hasFailed={!revisions.isLoading} />
      ) : (
        <p className="flex items-baseline gap-2">
          <EntityLink
            href={routes.service({ name: service.spec.name, tab: 'revisions' })}
            className="min-w-6 text-md font-semibold figures"
          >
            #{revisionNumber(shown)}
          </EntityLink>
          <span className="truncate" title={shown.message}>
            {shown.message}
          </span>
        </p>
      )}
      <p className="text-xs break-words text-muted">
        {t.rich(shown === undefined ? 'updated' : 'deployed', {
          who: principalName(shown?.actor.name ?? ''),
          time: () => <RelTime atMs={shown?.atMs ?? service.updatedAtMs} />,
        })}
      </p>
    </Tile>
  );
}

function NextRun({ schedule: { data, error } }: Pick<SummaryStripProps, 'schedule'>) {
  const t = useTranslations('service.summary');
  if (data === undefined || error !== undefined) {
    return <Missing hasFailed={error !== undefined} />;
  }
  const [atMs] = data.nextTicksMs;
  return (
    <>
      <p className="text-md font-semibold">
        {atMs === undefined ? t('notScheduled') : <DateTime atMs={atMs} />}
      </p>
      <p className="text-xs text-muted">
        <code>{data.cron}</code> · {data.timeZone}
      </p>
    </>
  );
}

function Image({ service, summary }: ServiceProps) {
  const t = useTranslations('service');
  const { image } = service.spec.task.container;
  const roleSlots = roleSlotsOf(service, useTasksOf('service', service.id));
  const { count, others } = imageUse([...summary.slots, ...roleSlots], image);
  const isUnexpected = count === 0 && summary.state.family !== 'ok' && summary.desired > 0;
  return (
    <>
      <p className="flex min-h-6 items-center gap-1">
        <span className="truncate">
          <ImageName image={image} max={38} />
        </span>
        <CopyButton text={image} label={t('copyImage')} className="-my-1" />
      </p>
      <p className={`text-xs ${isUnexpected ? 'text-warn' : 'text-muted'}`}>
        {t('summary.imageUse', { count })}
      </p>
      {others.map((other) => (
        <p key={other.image} className="text-xs text-muted [&_.mono]:text-xs max-sm:*:whitespace-normal">
          {t.rich('summary.otherImage', {
            count: other.count,
            image: () => <ImageName image={other.image} />,
          })}
        </p>
      ))}
    </>
  );
}
