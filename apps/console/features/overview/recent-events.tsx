'use client';

import { useTranslations } from 'use-intl';

import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Far more than is shown: a crash loop takes one line, but would be all that there is among the last hundred. */
const ASKED = 300;
const REFRESH_MS = 5_000;
const LINES = 14;

export function RecentEvents() {
  const t = useTranslations('overview');
  const { data, error } = useEvents({ limit: ASKED, refreshMs: REFRESH_MS });
  if (data === undefined) {
    return error === undefined ? (
      <div className="h-24" />
    ) : (
      <div className="p-3">
        <InlineProblem error={error} />
      </div>
    );
  }
  if (data.items.length === 0) {
    return <p className="px-4 py-6 text-muted">{t('noEvents')}</p>;
  }
  return (
    <>
      <ul className="py-1.5">
        <EventLines events={data.items} maxLines={LINES} />
      </ul>
      <p className="border-t border-line/60 px-4 py-2">
        <EntityLink href={routes.events()}>{t('allEvents')}</EntityLink>
      </p>
    </>
  );
}
