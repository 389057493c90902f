'use client';

import { useMemo } from 'react';

import type { QueryOf, UsageTrend } from '@skep/contract';

import { call } from './call.ts';
import { usePolling } from './use-polling.ts';

/** The trends gain one sample every three minutes. */
const INTERVAL_MS = 180_000;

/**
 * Polls the last hour's usage of all nodes, all services or the cluster in one request, keyed by ID.
 */
export function useTrends(
  of: Exclude<QueryOf<'listUsageTrends'>['of'], 'tasks'>,
  isEnabled: boolean,
): ReadonlyMap<string, UsageTrend> {
  const { data } = usePolling(
    isEnabled ? `trends ${of}` : undefined,
    (signal) => call('listUsageTrends', { query: { of }, signal }),
    INTERVAL_MS,
  );
  return useMemo(() => new Map(data?.items.map((item) => [item.id, item])), [data]);
}
