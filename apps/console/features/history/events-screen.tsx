'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { EventLines } from '../../components/events/event-line.tsx';
import { useEventHistory } from '../../components/events/use-event-history.ts';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, NoMatch, QueryFrame } from '../../ui/layout/states.tsx';
import { FilterBox } from '../../ui/lists/filter-box.tsx';
import { matchesFilter, parseFilter } from '../../ui/lists/filter.ts';
import { useAppliedFilter } from '../../ui/lists/use-applied-filter.ts';
import { Toolbar } from '../../ui/table/data-table.tsx';
import { OlderEvents } from './older-events.tsx';

const PAGE_SIZE = 500;

/** Query for each severity filter. The server filters, so that a rare error is found among many warnings. */
const SEVERITIES = {
  all: {},
  warning: { severity: ['warning', 'error'] },
  error: { severity: ['error'] },
} as const;
type MinSeverity = keyof typeof SEVERITIES;

function parseMinSeverity(text: string): MinSeverity {
  return text === 'warning' || text === 'error' ? text : 'all';
}

export function EventsScreen() {
  const t = useTranslations('history');
  const c = useTranslations('common');
  const [filter, setFilter] = useQueryState('q');
  const applied = useAppliedFilter(filter);
  const [severity, setSeverity] = useQueryState('severity');
  const minSeverity = parseMinSeverity(severity);
  const history = useEventHistory({ limit: PAGE_SIZE, ...SEVERITIES[minSeverity] });
  const { events } = history;
  const shown = useMemo(() => {
    const terms = parseFilter(applied);
    return (events ?? []).filter((event) =>
      matchesFilter(terms, {
        message: event.message,
        action: event.action,
        kind: event.target.kind,
        target: event.target.name,
        severity: event.severity,
      }),
    );
  }, [events, applied]);
  return (
    <Page title={t('events')}>
      <Toolbar>
        <FilterBox
          value={filter}
          onChange={setFilter}
          label={t('filterEvents')}
          example="kind:node, action:rollout"
        />
        <ViewSwitch
          label={t('severity')}
          value={minSeverity}
          options={[
            { value: 'all', label: t('severityAll') },
            { value: 'warning', label: t('severityWarning') },
            { value: 'error', label: t('severityError') },
          ]}
          onChange={(next) => {
            setSeverity(next === 'all' ? '' : next);
          }}
        />
        {events === undefined ? null : (
          <span className="text-muted figures">
            {c('shownOf', { shown: shown.length, total: events.length })}
          </span>
        )}
      </Toolbar>
      {history.source === 'store' ? (
        <div className="px-4 pb-3 sm:px-6">
          <Banner tone="off">{t('fromStore')}</Banner>
        </div>
      ) : null}
      <QueryFrame
        query={{ ...history, data: events }}
        errorTitle={t('eventsFailed')}
        isEmpty={events?.length === 0}
        empty={<Empty title={t(minSeverity === 'all' ? 'noEvents' : 'noEventsAtSeverity')} />}
      >
        {shown.length === 0 ? (
          <NoMatch filter={applied} onClear={() => setFilter('')} />
        ) : (
          <ul className="border-y border-line bg-surface py-1 sm:px-2">
            <EventLines events={shown} />
          </ul>
        )}
        <OlderEvents history={history} />
      </QueryFrame>
    </Page>
  );
}
