'use client';

import { useState } from 'react';

import { fetchEvents, useEventRows, type EventPage, type EventQuery } from '../../api/use-event-rows.ts';
import { useMutation, type Mutation, type QueryResult } from '../../api/use-request.ts';
import { NO_EVENTS, withNewest, withOlder, type EventList } from '../../live/event-list.ts';
import type { EventRow } from '../../live/rows.ts';
import { useTranslatedEvents } from './use-events.ts';

/** The API's maximum page size. It covers about 15 minutes of a crash loop. */
const OLDER_PAGE_SIZE = 1_000;

export interface EventHistory extends Pick<QueryResult<unknown>, 'error' | 'reload'> {
  /** Translated events, newest first. Undefined until the first response. */
  readonly events: readonly EventRow[] | undefined;
  readonly source: EventPage['source'] | undefined;
  readonly hasMore: boolean;
  readonly older: Mutation<[], void>;
}

interface LoadedEvents {
  /** The key of the query that the list belongs to. */
  readonly key: string;
  /** The newest page in the list. */
  readonly page: EventPage | undefined;
  readonly list: EventList;
}

/** Paginated event history that also picks up new events. */
export function useEventHistory({ refreshMs, ...query }: EventQuery): EventHistory {
  const key = JSON.stringify(query);
  const { data, error, isLoading, reload } = useEventRows({ ...query, refreshMs });
  const [loaded, setLoaded] = useState<LoadedEvents>({ key, page: undefined, list: NO_EVENTS });
  // While loading, `data` still belongs to the previous query.
  if (data !== undefined && !isLoading && data !== loaded.page) {
    setLoaded({ key, page: data, list: withNewest(loaded.key === key ? loaded.list : NO_EVENTS, data) });
  }
  const older = useMutation(async () => {
    const cursor = loaded.list.items.at(-1)?.id;
    if (cursor === undefined) {
      return;
    }
    const page = await fetchEvents({ ...query, limit: OLDER_PAGE_SIZE }, { cursor });
    // If the list was reset meanwhile, appending this page would leave a gap.
    setLoaded((current) =>
      current.key === key && current.list.items.at(-1)?.id === cursor
        ? { ...current, list: withOlder(current.list, page) }
        : current,
    );
  });
  const page = loaded.key === key ? loaded.page : undefined;
  const events = useTranslatedEvents(page === undefined ? undefined : loaded.list.items);
  return { events, source: page?.source, hasMore: loaded.list.hasMore, older, error, reload };
}
