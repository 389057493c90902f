'use client';

import { useTranslations } from 'use-intl';

import type { EventHistory } from '../../components/events/use-event-history.ts';
import { EVENTS_MAX } from '../../live/event-list.ts';
import { Button } from '../../ui/controls/button.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Button that loads older events, if there are any. */
export function OlderEvents({ history }: { readonly history: EventHistory }) {
  const t = useTranslations('history');
  const { events = [], hasMore, older } = history;
  if (!hasMore) {
    return null;
  }
  return (
    <div className="space-y-2 px-4 py-3 sm:px-6">
      <Button
        busy={older.isBusy}
        blocked={events.length < EVENTS_MAX ? undefined : t('eventsFull', { count: EVENTS_MAX })}
        onClick={() => void older.run()}
      >
        {t('olderEvents')}
      </Button>
      <InlineProblem error={older.error} />
    </div>
  );
}
