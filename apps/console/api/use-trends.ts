'use client';

import { useMemo } from 'react';

import type { QueryOf, UsageTrend } from '@skep/contract';

import { call } from './call.ts';
import { usePolled } from './use-polled.ts';

/** A new value comes every three minutes. */
const PACE_MS = 180_000;

/**
 * What all nodes, all services or the whole cluster have used in the last hour, by id, in one answer for the whole page.
 * Without it, as with managers of an earlier version, pages show the present alone.
 */
export function useTrends(
  of: Exclude<QueryOf<'listUsageTrends'>['of'], 'tasks'>,
  isWanted: boolean,
): ReadonlyMap<string, UsageTrend> {
  const { data } = usePolled(
    isWanted ? `trends ${of}` : undefined,
    (signal) => call('listUsageTrends', { query: { of }, signal }),
    () => PACE_MS,
  );
  return useMemo(() => new Map(data?.items.map((item) => [item.id, item])), [data]);
}
