'use client';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useHistoryCaughtUp } from '../../api/use-history-caught-up.ts';
import { useQuery, type QueryResult } from '../../api/use-request.ts';
import { useConnection } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';

export type Revisions = QueryResult<ResponseOf<'listServiceRevisions'>>;

/** Loads a service's latest revisions, newest first, and reloads them when it changes. */
export function useRevisions({ id, version }: ServiceRow, limit: number): Revisions {
  const { deps } = useConnection();
  const isWritten = useHistoryCaughtUp(version);
  return useQuery(`${id} ${String(version)} ${deps.db} ${String(isWritten)}`, (signal) =>
    call('listServiceRevisions', { params: { service: id }, query: { limit }, signal }),
  );
}
