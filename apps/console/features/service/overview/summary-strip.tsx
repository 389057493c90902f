'use client';

import { ExternalLink } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { principalName, type ServiceSummary } from '@skep/reasons';

import { routeLabelsOf, type Domains } from '../../../api/use-domains.ts';
import { portLink } from '../../../components/cluster/port-links.ts';
import { ImageName, OnDemand } from '../../../components/cluster/service-cells.tsx';
import { useNodeOf, useTasksOf } from '../../../live/live.tsx';
import { isAsleep, type ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { CopyButton } from '../../../ui/controls/copy.tsx';
import { DateTime, RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { SlotBar } from '../../../ui/status/slot-bar.tsx';
import { DomainBadge } from '../../domains/domain-badge.tsx';
import { revisionNumber } from '../revision-number.ts';
import type { ScheduleQuery } from '../schedule/use-schedule.ts';
import { roleSlotsOf } from '../traffic/stage.ts';
import type { Revisions } from '../use-revisions.ts';
import { imageUse } from './slot-rows.ts';

const ENDPOINTS_MAX = 3;

interface ServiceProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

interface SummaryStripProps extends ServiceProps {
  readonly domains: Domains;
  readonly revisions: Revisions;
  readonly schedule: ScheduleQuery;
}

/** Shows a service's health, addresses or next run, revision and image. */
export function SummaryStrip({ service, summary, domains, revisions, schedule }: SummaryStripProps) {
  const t = useTranslations('service.summary');
  const s = useTranslations('services');
  const { healthy, desired, bar } = summary;
  return (
    <dl className="grid grid-cols-2 gap-px overflow-hidden rounded-md border border-line bg-line lg:grid-cols-[2fr_3fr_3fr_4fr]">
      <Tile name={summary.isJob ? t('completed') : t('healthy')}>
        {isAsleep(service) ? (
          <OnDemand />
        ) : (
          <>
            <p className="text-md font-semibold figures">
              {healthy}
              <span className="font-normal text-muted">/{desired}</span>
            </p>
            <SlotBar slots={bar} label={s('tasksOf', { healthy, desired })} className="mt-1" />
          </>
        )}
      </Tile>
      <Tile name={t('revision')}>
        <Revision service={service} revisions={revisions} />
      </Tile>
      {service.schedule === undefined ? (
        <Tile name={t('endpoints')} isWide>
          <Endpoints service={service} summary={summary} domains={domains} />
        </Tile>
      ) : (
        <Tile name={t('nextRun')} isWide>
          <NextRun schedule={schedule} />
        </Tile>
      )}
      <Tile name={s('image')} isWide>
        <Image service={service} summary={summary} />
      </Tile>
    </dl>
  );
}

interface TileProps {
  readonly name: string;
  /** Takes a full row on a phone. */
  readonly isWide?: boolean;
  readonly children: ReactNode;
}

function Tile({ name, isWide = false, children }: TileProps) {
  return (
    <div className={`min-w-0 bg-surface px-4 py-2.5 ${isWide ? 'max-sm:col-span-2' : ''}`}>
      <dt className="mb-0.5 text-xs">{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** Shows that a value is loading, or that its request failed. */
function Missing({ hasFailed }: { readonly hasFailed: boolean }) {
  const t = useTranslations('service.summary');
  const c = useTranslations('common');
  return <p className="text-muted">{hasFailed ? t('unavailable') : c('loading')}</p>;
}

function Revision({ service, revisions }: Pick<SummaryStripProps, 'service' | 'revisions'>) {
  const t = useTranslations('service.summary');
  const latest = revisions.data?.items[0];
  // The history is written asynchronously, so its latest entry can be outdated.
  if (revisions.error !== undefined || latest === undefined || latest.revision < service.specVersion) {
    return (
      <>
        <Missing hasFailed={!revisions.isLoading} />
        <p className="text-xs text-muted">
          {t.rich('updated', { time: () => <RelTime atMs={service.updatedAtMs} /> })}
        </p>
      </>
    );
  }
  return (
    <>
      <p className="flex items-baseline gap-2">
        <EntityLink
          href={routes.service({ name: service.spec.name, tab: 'revisions' })}
          className="min-w-6 text-md font-semibold figures"
        >
          #{revisionNumber(latest)}
        </EntityLink>
        <span className="truncate" title={latest.message}>
          {latest.message}
        </span>
      </p>
      <p className="text-xs break-words text-muted">
        {t.rich('deployed', {
          who: principalName(latest.actor.name),
          time: () => <RelTime atMs={latest.atMs} />,
        })}
      </p>
    </>
  );
}

interface Endpoint {
  readonly text: string;
  readonly url: string | undefined;
  readonly note: ReactNode;
}

function Endpoints({ service, summary, domains }: Omit<SummaryStripProps, 'revisions' | 'schedule'>) {
  const t = useTranslations('service.summary');
  const d = useTranslations('domains');
  const nodeOf = useNodeOf();
  const running = summary.slots.find(({ serving }) => serving !== undefined)?.serving;
  const hosts = { ingress: window.location.hostname, task: nodeOf(running?.nodeId ?? '')?.status.addr };
  const endpoints = [
    ...(domains.data ?? [])
      .filter(({ redirectTo }) => redirectTo === undefined)
      .map((item): Endpoint => ({
        text: item.domain,
        url: item.url,
        note: <DomainBadge item={item} isHiddenIfHealthy />,
      })),
    ...(service.endpoint?.ports ?? service.spec.endpoint?.ports ?? []).map((port): Endpoint => {
      const { text, url, target } = portLink(port, hosts);
      return { text, url, note: `→ ${target}` };
    }),
  ];
  const isPending = domains.data === undefined && routeLabelsOf(service).length > 0;
  if (endpoints.length === 0 && !isPending) {
    return (
      <>
        <p className="leading-6">{t('internal')}</p>
        <p className="text-xs text-muted">{t('noEndpoints')}</p>
      </>
    );
  }
  return (
    <>
      {isPending ? <Missing hasFailed={domains.error !== undefined} /> : null}
      {endpoints.slice(0, ENDPOINTS_MAX).map(({ text, url, note }, index) => (
        <p key={`${text} ${String(index)}`} className="flex min-h-6 items-center gap-2">
          {url === undefined ? (
            <span className="mono truncate">{text}</span>
          ) : (
            <a
              href={url}
              target="_blank"
              rel="noreferrer"
              title={url}
              className="inline-flex min-h-6 min-w-0 items-center gap-1.5 rounded-sm font-medium text-accent underline-offset-2 hover:underline"
            >
              <span className="truncate">{text}</span>
              <ExternalLink size={12} aria-hidden="true" className="shrink-0" />
              <span className="sr-only">{d('newTab')}</span>
            </a>
          )}
          <span className="shrink-0 text-xs text-muted figures">{note}</span>
        </p>
      ))}
      {endpoints.length > ENDPOINTS_MAX ? (
        <p className="text-xs text-muted">{t('more', { count: endpoints.length - ENDPOINTS_MAX })}</p>
      ) : null}
    </>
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
