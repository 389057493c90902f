'use client';

import { Fragment, useMemo, useState, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { Family } from '@skep/reasons';

import { useNow } from '../../live/clock.ts';
import { groupEvents, type EventGroup } from '../../live/group-events.ts';
import type { EventRow } from '../../live/rows.ts';
import { Clock } from '../../ui/format/quantity.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { useReader } from '../cluster/use-explanations.ts';

export const SEVERITY_FAMILY: Readonly<Record<EventRow['severity'], Family>> = {
  info: 'off',
  warning: 'warn',
  error: 'bad',
};
const SEVERITY_GLYPH = { info: 'stopped', warning: 'attention', error: 'failed' } as const;
/** The maximum number of events in an expanded group. An overnight crash loop has thousands. */
const EXPANDED_MAX = 100;

interface EventLinesProps {
  /** Newest first. */
  readonly events: readonly EventRow[];
  readonly maxLines?: number;
}

/** Shows cluster events, one per line. Repeated events are grouped into one expandable line. */
export function EventLines({ events, maxLines }: EventLinesProps) {
  const { time } = useReader();
  const dateHeading = useDateHeading();
  const lines = useMemo(() => groupEvents(events).slice(0, maxLines), [events, maxLines]);
  return lines.map((group, at) => (
    <Fragment key={group.key}>
      {dateHeading(group.event.atMs, lines[at - 1]?.event.atMs)}
      <EventLine group={group} time={time} />
    </Fragment>
  ));
}

/**
 * Returns a function that renders a date heading where the day differs from the previous line, or from today for the
 * first line.
 */
function useDateHeading(): (atMs: number, newerMs: number | undefined) => ReactNode {
  const format = useFormatter();
  const nowMs = useNow(60_000);
  const dayOf = (atMs: number) => format.dateTime(atMs, { dateStyle: 'long' });
  return (atMs, newerMs = nowMs) => {
    const day = dayOf(atMs);
    return day === dayOf(newerMs) ? null : (
      <li className="px-4 pt-2 pb-1 text-xs font-medium text-muted">{day}</li>
    );
  };
}

interface EventLineProps {
  readonly group: EventGroup;
  readonly time: (atMs: number) => string;
}

/** Shows an event's time, severity and message. A group also shows its count and first occurrence. */
function EventLine({ group: { event, message, events }, time }: EventLineProps) {
  const t = useTranslations('common');
  const [isOpen, setOpen] = useState(false);
  return (
    <li className="px-4 py-1">
      <div className="flex items-baseline gap-2">
        <span className="mono shrink-0 text-xs text-muted">
          <Clock atMs={event.atMs} isTimeOnly />
        </span>
        <StateGlyph
          glyph={SEVERITY_GLYPH[event.severity]}
          family={SEVERITY_FAMILY[event.severity]}
          size={10}
          className="relative top-px"
        />
        <span className="min-w-0 break-words">
          {message}
          {events.length === 1 ? null : (
            <>
              {' '}
              <button
                type="button"
                data-control=""
                aria-expanded={isOpen}
                onClick={() => {
                  setOpen(!isOpen);
                }}
                className="inline-flex min-h-6 items-center rounded-sm border border-line px-1.5 text-xs whitespace-nowrap text-muted figures hover:bg-raised hover:text-text"
              >
                {t('timesSince', { count: events.length, first: time(events.at(-1)?.atMs ?? event.atMs) })}
              </button>
            </>
          )}
        </span>
      </div>
      {isOpen && events.length > 1 ? <ExpandedEvents events={events} /> : null}
    </li>
  );
}

function ExpandedEvents({ events }: { readonly events: readonly EventRow[] }) {
  const t = useTranslations('common');
  const dateHeading = useDateHeading();
  const shown = events.slice(0, EXPANDED_MAX);
  return (
    <ul className="my-1 ml-2 border-l border-line text-muted">
      {shown.map(({ id, atMs, message }, at) => (
        <Fragment key={id}>
          {dateHeading(atMs, shown[at - 1]?.atMs ?? atMs)}
          <li className="flex items-baseline gap-2 px-4 py-0.5">
            <span className="mono shrink-0 text-xs">
              <Clock atMs={atMs} isTimeOnly />
            </span>
            <span className="min-w-0 break-words">{message}</span>
          </li>
        </Fragment>
      ))}
      {events.length > shown.length ? (
        <li className="px-4 py-0.5">{t('andEarlier', { count: events.length - shown.length })}</li>
      ) : null}
    </ul>
  );
}
