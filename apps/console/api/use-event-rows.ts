'use client';

import { useEffect } from 'react';

import type { ResponseOf } from '@skep/contract';

import { useLive } from '../live/live.tsx';
import type { EventRow } from '../live/rows.ts';
import { call } from './call.ts';
import { useAsk, type Asked } from './use-call.ts';

const REFRESH_MS = 2_000;

export interface EventsWanted {
  readonly limit: number;
  readonly target?: string;
  /** Kinds of what the events are about. */
  readonly kind?: readonly string[];
  /** What the actions begin with. */
  readonly action?: readonly string[];
  readonly severity?: readonly EventRow['severity'][];
  /** Id of a node: what happened to it and to the tasks on it. */
  readonly node?: string;
  /** Only about services that this person changed. */
  readonly mine?: boolean;
}

export interface EventQuery extends EventsWanted {
  readonly refreshMs?: number;
}

export type EventPage = ResponseOf<'listEvents'>;

/** One page: the newest, or what came before the event with the id `cursor`. */
export function askEvents(
  { kind, action, severity, ...rest }: EventsWanted,
  more: { readonly cursor?: string; readonly signal?: AbortSignal },
): Promise<EventPage> {
  const { cursor, signal } = more;
  return call('listEvents', {
    query: {
      ...rest,
      ...(kind === undefined ? {} : { kind: [...kind] }),
      ...(action === undefined ? {} : { action: [...action] }),
      ...(severity === undefined ? {} : { severity: [...severity] }),
      ...(cursor === undefined ? {} : { cursor }),
    },
    ...(signal === undefined ? {} : { signal }),
  });
}

/**
 * The newest events of the cluster, as managers wrote them. Asked again when its state moved, every two seconds at most
 * unless said otherwise.
 */
export function useEventRows({ refreshMs = REFRESH_MS, ...query }: EventQuery): Asked<EventPage> {
  const { store } = useLive();
  const asked = useAsk(JSON.stringify(query), (signal) => askEvents(query, { signal }));
  const { reload } = asked;
  // Heard of, not read: a page that lists events is not drawn again for each change of the cluster.
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const askSoon = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        reload();
      }, refreshMs);
    };
    // What happened just before may not be in the history yet.
    askSoon();
    const unsubscribe = store.subscribe('rev', askSoon);
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [store, reload, refreshMs]);
  return asked;
}
