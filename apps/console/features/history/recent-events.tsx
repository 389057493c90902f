'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Far more than are shown, because a crash loop collapses to one line but can produce hundreds of events. */
const LIMIT = 300;
const LINES = 10;
const REFRESH_MS = 5_000;

interface RecentEventsProps {
  readonly title: string;
  readonly actions?: ReactNode;
  readonly of?: { readonly name: string[]; readonly kind: string[] };
}

/** Panel with the latest events of the project, or of some objects. */
export function RecentEvents({ of, ...panel }: RecentEventsProps) {
  const t = useTranslations();
  const query = useEvents({ ...of, limit: LIMIT, refreshMs: REFRESH_MS });
  const events = query.data?.items;
  return (
    <Panel {...panel} isFlush>
      {events === undefined ? (
        <Pending query={query} errorTitle={t('history.eventsFailed')} rows={4} />
      ) : (
        <>
          <InlineProblem error={query.error} padding="px-4 py-3" />
          {events.length === 0 ? (
            <p className="px-4 py-3 text-muted">{t('overview.noEvents')}</p>
          ) : (
            <ul className="py-2">
              <EventLines events={events} maxLines={LINES} />
            </ul>
          )}
        </>
      )}
    </Panel>
  );
}
