'use client';

import { useMemo } from 'react';

import type { ResponseOf } from '@skep/contract';

import type { Asked } from '../../api/use-call.ts';
import { useEventRows, type EventQuery } from '../../api/use-event-rows.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type EventRow } from '../../live/rows.ts';
import { tellOrSay } from '../../live/say-event.ts';
import { useReader } from '../cluster/why.tsx';

/** Queries the newest events and translates them. */
export function useEvents(query: EventQuery): Asked<ResponseOf<'listEvents'>> {
  const asked = useEventRows(query);
  const { data } = asked;
  const items = useTold(data?.items);
  const said = useMemo(
    () => (data === undefined || items === undefined ? undefined : { ...data, items }),
    [data, items],
  );
  return { ...asked, data: said };
}

/** Translates events into the user's language. */
export function useTold(events: readonly EventRow[] | undefined): EventRow[] | undefined {
  const nodes = useRows('nodes');
  const reader = useReader();
  return useMemo(() => {
    const names = new Map(nodes.map((node) => [node.id, nodeName(node)]));
    return events?.map((event) => tellOrSay(event, (id) => names.get(id), reader));
  }, [events, nodes, reader]);
}
