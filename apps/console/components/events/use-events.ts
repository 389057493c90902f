'use client';

import { useMemo } from 'react';

import type { ResponseOf } from '@skep/contract';

import type { Asked } from '../../api/use-call.ts';
import { useEventRows, type EventQuery } from '../../api/use-event-rows.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type EventRow } from '../../live/rows.ts';
import { tellOrSay } from '../../live/say-event.ts';
import { useReader } from '../cluster/why.tsx';

/** The newest events of the cluster, in the reader's language. */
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

/** Events as managers wrote them, in the reader's language. */
export function useTold(events: readonly EventRow[] | undefined): EventRow[] | undefined {
  const nodes = useRows('nodes');
  const reader = useReader();
  return useMemo(() => {
    const names = new Map(nodes.map((node) => [node.id, nodeName(node)]));
    return events?.map((event) => tellOrSay(event, (id) => names.get(id), reader));
  }, [events, nodes, reader]);
}
