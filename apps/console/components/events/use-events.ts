'use client';

import { useMemo } from 'react';

import type { ResponseOf } from '@skep/contract';

import { useEventRows, type EventQuery } from '../../api/use-event-rows.ts';
import type { QueryResult } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type EventRow } from '../../live/rows.ts';
import { translateEvent } from '../../live/translate-event.ts';
import { useReader } from '../cluster/use-explanations.ts';

/** Queries the newest events and translates them. */
export function useEvents(query: EventQuery): QueryResult<ResponseOf<'listEvents'>> {
  const result = useEventRows(query);
  const { data } = result;
  const items = useTranslatedEvents(data?.items);
  const translated = useMemo(
    () => (data === undefined || items === undefined ? undefined : { ...data, items }),
    [data, items],
  );
  return { ...result, data: translated };
}

export function useTranslatedEvents(events: readonly EventRow[] | undefined): EventRow[] | undefined {
  const nodes = useRows('nodes');
  const reader = useReader();
  return useMemo(() => {
    const names = new Map(nodes.map((node) => [node.id, nodeName(node)]));
    return events?.map((event) => translateEvent(event, (id) => names.get(id), reader));
  }, [events, nodes, reader]);
}
