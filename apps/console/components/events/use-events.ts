'use client';

import type { ResponseOf } from '@skep/contract';
import { useMemo } from 'react';

import { useRows } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import type { EventRow } from '../../live/rows.ts';
import { tellOrSay } from '../../live/say-event.ts';
import { useReader } from '../cluster/why.tsx';
import type { Asked } from '../../api/use-call.ts';
import { useEventRows } from '../../api/use-event-rows.ts';
import type { EventQuery } from '../../api/use-event-rows.ts';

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
