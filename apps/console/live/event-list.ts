import type { EventRow } from './rows.ts';

/** A contiguous run of events, newest first. */
export interface EventList {
  readonly items: readonly EventRow[];
  /** Whether older events exist. */
  readonly hasMore: boolean;
}

interface EventPage {
  readonly items: readonly EventRow[];
  readonly next?: string | undefined;
}

/** The maximum number of events that a page keeps in memory. */
export const EVENTS_MAX = 5_000;

export const NO_EVENTS: EventList = { items: [], hasMore: false };

/** Prepends the newest page. If the page does not overlap the list, it replaces the list, so that there are no gaps. */
export function withNewest(list: EventList, { items, next }: EventPage): EventList {
  const newest = list.items[0];
  const fresh = newest === undefined ? items : items.filter((event) => isAfter(event, newest));
  return fresh.length === items.length
    ? { items, hasMore: next !== undefined }
    : truncate({ items: [...fresh, ...list.items], hasMore: list.hasMore });
}

export function withOlder(list: EventList, { items, next }: EventPage): EventList {
  const oldest = list.items.at(-1);
  const rest = oldest === undefined ? items : items.filter((event) => isAfter(oldest, event));
  return truncate({ items: [...list.items, ...rest], hasMore: next !== undefined });
}

function truncate({ items, hasMore }: EventList): EventList {
  return items.length <= EVENTS_MAX
    ? { items, hasMore }
    : { items: items.slice(0, EVENTS_MAX), hasMore: true };
}

function isAfter(event: EventRow, other: EventRow): boolean {
  return event.logIndex === other.logIndex ? event.seq > other.seq : event.logIndex > other.logIndex;
}
