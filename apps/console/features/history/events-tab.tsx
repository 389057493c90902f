'use client';

import { useTranslations } from 'use-intl';

import type { EventFilter } from '../../api/use-event-rows.ts';
import { EventLines } from '../../components/events/event-line.tsx';
import { useEventHistory } from '../../components/events/use-event-history.ts';
import { Pending } from '../../ui/layout/states.tsx';
import { OlderEvents } from './older-events.tsx';

const PAGE_SIZE = 200;
/** Long, because the query scans the events of all objects. */
const REFRESH_MS = 5_000;

interface EventsTabProps {
  readonly of: Omit<EventFilter, 'limit'>;
  /** Message shown if there are no events. */
  readonly empty: string;
}

export function EventsTab({ of, empty }: EventsTabProps) {
  const t = useTranslations('history');
  const history = useEventHistory({ ...of, limit: PAGE_SIZE, refreshMs: REFRESH_MS });
  const { events } = history;
  if (events === undefined) {
    return <Pending query={history} errorTitle={t('eventsFailed')} />;
  }
  return events.length === 0 ? (
    <p className="px-4 py-8 text-muted sm:px-6">{empty}</p>
  ) : (
    <>
      <ul className="py-2 sm:px-2">
        <EventLines events={events} />
      </ul>
      <OlderEvents history={history} />
    </>
  );
}
