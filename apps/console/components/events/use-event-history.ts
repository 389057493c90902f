'use client';

import { useState } from 'react';

import { useAction, type Action, type Asked } from '../../api/use-call.ts';
import { askEvents, useEventRows, type EventPage, type EventQuery } from '../../api/use-event-rows.ts';
import { NO_EVENTS, withNewest, withOlder, type EventList } from '../../live/event-list.ts';
import type { EventRow } from '../../live/rows.ts';
import { useTold } from './use-events.ts';

/** The API's maximum page size. It covers about 15 minutes of a crash loop. */
const OLDER_PAGE = 1_000;

export interface EventHistory extends Pick<Asked<unknown>, 'error' | 'reload'> {
  /** Translated events, newest first. Undefined until the first response. */
  readonly events: readonly EventRow[] | undefined;
  readonly source: EventPage['source'] | undefined;
  readonly hasMore: boolean;
  readonly older: Action<[], void>;
}

interface Known {
  /** The key of the query that the list belongs to. */
  readonly key: string;
  /** The newest page in the list. */
  readonly page: EventPage | undefined;
  readonly list: EventList;
}

/** Paginated event history that also picks up new events. */
export function useEventHistory({ refreshMs, ...query }: EventQuery): EventHistory {
  const key = JSON.stringify(query);
  const { data, error, isLoading, reload } = useEventRows({
    ...query,
    ...(refreshMs === undefined ? {} : { refreshMs }),
  });
  const [known, setKnown] = useState<Known>({ key, page: undefined, list: NO_EVENTS });
  // While loading, `data` still belongs to the previous query.
  if (data !== undefined && !isLoading && data !== known.page) {
    setKnown({ key, page: data, list: withNewest(known.key === key ? known.list : NO_EVENTS, data) });
  }
  const older = useAction(async () => {
    const cursor = known.list.items.at(-1)?.id;
    if (cursor === undefined) {
      return;
    }
    const page = await askEvents({ ...query, limit: OLDER_PAGE }, { cursor });
    // If the list was reset meanwhile, appending this page would leave a gap.
    setKnown((now) =>
      now.key === key && now.list.items.at(-1)?.id === cursor
        ? { ...now, list: withOlder(now.list, page) }
        : now,
    );
  });
  const page = known.key === key ? known.page : undefined;
  const events = useTold(page === undefined ? undefined : known.list.items);
  return { events, source: page?.source, hasMore: known.list.hasMore, older, error, reload };
}
