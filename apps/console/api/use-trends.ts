'use client';

import { useMemo } from 'react';

import type { QueryOf, UsageTrend } from '@skep/contract';

import { call } from './call.ts';
import { usePolled } from './use-polled.ts';

/** The trends gain one sample every three minutes. */
const PACE_MS = 180_000;

/**
 * Polls the last hour's usage of all nodes, all services or the cluster in one request, keyed by ID. The map is empty
 * with older managers, and pages then show only current usage.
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
