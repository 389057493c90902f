'use client';

import { useEffect } from 'react';

import type { ResponseOf } from '@skep/contract';

import { useLive } from '../live/live.tsx';
import type { EventRow } from '../live/rows.ts';
import { call } from './call.ts';
import { useQuery, type QueryResult } from './use-request.ts';

const REFRESH_MS = 2_000;

export interface EventFilter {
  readonly limit: number;
  readonly target?: string;
  /** Exact names of the target object. */
  readonly name?: readonly string[];
  /** Kinds of the target object. */
  readonly kind?: readonly string[];
  /** Action prefixes. */
  readonly action?: readonly string[];
  readonly severity?: readonly EventRow['severity'][];
  /** A node ID. Matches the events of the node and of its tasks. */
  readonly node?: string;
  /** Matches only events of services that the current user changed. */
  readonly mine?: boolean;
}

export interface EventQuery extends EventFilter {
  readonly refreshMs?: number | undefined;
}

export type EventPage = ResponseOf<'listEvents'>;

/** Fetches the newest page of events, or the page before the event with the ID `cursor`. */
export function fetchEvents(
  { name, kind, action, severity, ...rest }: EventFilter,
  options: { readonly cursor?: string; readonly signal?: AbortSignal },
): Promise<EventPage> {
  const { cursor, signal } = options;
  return call('listEvents', {
    query: {
      ...rest,
      ...(name === undefined ? {} : { name: [...name] }),
      ...(kind === undefined ? {} : { kind: [...kind] }),
      ...(action === undefined ? {} : { action: [...action] }),
      ...(severity === undefined ? {} : { severity: [...severity] }),
      ...(cursor === undefined ? {} : { cursor }),
    },
    ...(signal === undefined ? {} : { signal }),
  });
}

/** Queries the newest events, untranslated. Refetches after the cluster state changes, at most once per `refreshMs`. */
export function useEventRows({ refreshMs = REFRESH_MS, ...query }: EventQuery): QueryResult<EventPage> {
  const { store } = useLive();
  const result = useQuery(JSON.stringify(query), (signal) => fetchEvents(query, { signal }));
  const { reload } = result;
  // Subscribes to the store directly, so that a cluster change does not rerender the page.
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const scheduleReload = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        reload();
      }, refreshMs);
    };
    // The latest change may not be in the history yet.
    scheduleReload();
    const unsubscribe = store.subscribe('rev', scheduleReload);
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [store, reload, refreshMs]);
  return result;
}
