'use client';

import { memo } from 'react';
import { useTranslations } from 'use-intl';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';

const SHOWN_MAX = 9;

const ServiceLine = memo(function ServiceLine({
  service,
  summary,
}: Omit<SummarisedService, 'isProgressing'>) {
  const t = useTranslations('services');
  return (
    <li className="flex min-h-8 items-center gap-4 px-4">
      <span className="min-w-0 flex-1 truncate">
        <ServiceLink name={service.spec.name} />
      </span>
      <SlotBar
        slots={summary.bar}
        label={t('tasksOf', { healthy: summary.healthy, desired: summary.desired })}
        className="w-1/4 max-sm:hidden"
      />
      <StateBadge state={summary.state} className="sm:min-w-40" />
      <span className="min-w-24 text-right text-xs max-sm:hidden">
        <MutedTime atMs={service.createdAtMs} />
      </span>
    </li>
  );
});

/** Lists the newest services with their state. */
export function ServiceList({ services }: { readonly services: readonly SummarisedService[] }) {
  const newest = services.toSorted((a, b) => b.service.createdAtMs - a.service.createdAtMs);
  return (
    <ul className="divide-y divide-line/60">
      {newest.slice(0, SHOWN_MAX).map(({ service, summary }) => (
        <ServiceLine key={service.id} service={service} summary={summary} />
      ))}
    </ul>
  );
}
